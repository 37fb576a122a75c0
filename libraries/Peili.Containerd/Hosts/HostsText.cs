using Peili.Containerd.Toml;

namespace Peili.Containerd.Hosts;

/// <summary>The TOML of hosts, and the marks around the part of a file that is ours.</summary>
internal static class HostsText
{
    /// <summary>First line of our part.</summary>
    public const string Begin = "# peili: begin. Written by peili-agent; `peili-agent cleanup` takes it out again.";

    /// <summary>Last line of our part.</summary>
    public const string End = "# peili: end.";

    /// <summary>The prefix of each line that is disabled until cleanup.</summary>
    public const string Off = "# peili: off: ";

    /// <summary>The start of a file that we made from what another folder has.</summary>
    public const string Copied = "# peili: copied from ";

    /// <summary>The key of <see cref="RegistryHost.InlineCertificate"/>. containerd reads it only as a PEM block.</summary>
    public const string CertificateKey = "peili_certificate";

    /// <summary>A line that containerd does not read until cleanup enables it again. A comment stays: k3s and RKE2 know the files that they may delete by it.</summary>
    public static string Disable(string line) => line.AsSpan().TrimStart() is { IsEmpty: false } text && text[0] != '#' ? Off + line : line;

    /// <summary>Our part.</summary>
    /// <param name="content">What stands between the marks.</param>
    public static string Section(string content) => $"{Begin}\n{content}{End}\n";

    /// <summary>The keys of a file that set where and how the last host is asked, without <see cref="ServerHeader"/>.</summary>
    /// <param name="server">The host.</param>
    /// <param name="folder">The file's folder; its files are named without it.</param>
    public static string Server(RegistryHost server, string folder) =>
        ServerKey(server) + string.Concat(Settings(server, folder).Select(setting => $"{setting.Key} = {setting.Value}\n"));

    /// <summary>
    /// The line that names the last host. An empty URL means the registry to every containerd, and k3s needs the key to ask it.
    /// An implied host stays hidden from k3s: it gets no key, or one in capitals, which only other releases read.
    /// </summary>
    public static string ServerKey(RegistryHost server) =>
        !server.IsImplied ? $"server = {Quote(server.Url)}\n" : server.Url.Length > 0 ? $"SERVER = {Quote(server.Url)}\n" : string.Empty;

    /// <summary>The table with the headers of the last host; empty if it has none.</summary>
    public static string ServerHeader(RegistryHost server) =>
        (server.Headers.Count == 0 ? string.Empty : $"[header]\n{Headers(server, "  ")}") + (server.Rewrites.Count == 0 ? string.Empty : $"[rewrite]\n{Rewrites(server, "  ")}");

    /// <summary>A host under a header of its own.</summary>
    /// <param name="host">The host.</param>
    /// <param name="folder">The file's folder; its files are named without it.</param>
    public static string Host(RegistryHost host, string folder) => Host(host, folder, $"host.{Quote(host.Url)}");

    /// <summary>A host that only containerd 2 asks. containerd 1 does not decode escapes in headers, so it takes the table for something else and ignores it.</summary>
    /// <param name="host">The host.</param>
    /// <param name="folder">The file's folder; its files are named without it.</param>
    public static string HostOfContainerd2(RegistryHost host, string folder) => Host(host, folder, Escaped(host));

    /// <summary>A host by dotted keys. containerd 1 asks it, even if its name has brackets; containerd 2 asks only those that a header names too.</summary>
    /// <param name="host">The host.</param>
    /// <param name="folder">The file's folder; its files are named without it.</param>
    public static string Dotted(RegistryHost host, string folder)
    {
        var prefix = $"host.{Quote(host.Url)}.";

        // containerd 2.0 to 2.3 crash on a skip_verify that is not a host's first dotted key, unless they were built with a newer parser.
        var settings = string.Concat(Settings(host, folder).OrderBy(setting => setting.Key != "skip_verify").Select(setting => $"{prefix}{setting.Key} = {setting.Value}\n"));
        return (settings.Length > 0 ? settings : $"{prefix}override_path = false\n") + Headers(host, $"{prefix}header.");
    }

    /// <summary>The header that has containerd 2 ask a host of <see cref="Dotted"/>. It is escaped where containerd 1 could not read it, because of a bracket in quotes.</summary>
    public static string Header(RegistryHost host) =>
        $"[{(host.Url.Contains(']', StringComparison.Ordinal) ? Escaped(host) : $"host.{Quote(host.Url)}")}.rewrite]\n{Rewrites(host, "  ")}";

    /// <summary>The last host as containerd 2 alone reads it, which ignores the case of keys and goes by the last one. Its headers come after all other keys.</summary>
    /// <param name="server">The host.</param>
    /// <param name="folder">The file's folder; its files are named without it.</param>
    public static (string Keys, string Headers) ServerOfContainerd2(RegistryHost server, string folder) =>
        ($"Server = {Quote(server.Url)}\n{string.Concat(Settings(server, folder).Select(setting => $"{char.ToUpperInvariant(setting.Key[0])}{setting.Key[1..]} = {setting.Value}\n"))}",
        server.Headers.Count == 0 ? string.Empty : $"[Header]\n{Headers(server, "  ")}");

    /// <summary>A URL as a header for containerd 2 has it.</summary>
    public static string EscapeBrackets(string url) =>
        url.Replace("[", @"\u005b", StringComparison.Ordinal).Replace("]", @"\u005d", StringComparison.Ordinal);

    private static string Host(RegistryHost host, string folder, string table)
    {
        var settings = string.Concat(Settings(host, folder).Select(setting => $"  {setting.Key} = {setting.Value}\n"));
        return $"[{table}]\n{settings}{(host.Headers.Count == 0 ? string.Empty : $"  [{table}.header]\n{Headers(host, "    ")}")}{(host.Rewrites.Count == 0 ? string.Empty : $"  [{table}.rewrite]\n{Rewrites(host, "    ")}")}";
    }

    private static string Escaped(RegistryHost host) => @"""ho\u0073t""." + EscapeBrackets(Quote(host.Url));

    private static IEnumerable<KeyValuePair<string, string>> Settings(RegistryHost host, string folder)
    {
        if (host.Capabilities.Count > 0)
        {
            yield return new("capabilities", List(host.Capabilities.Select(Quote)));
        }

        if (host.DialTimeout is { Length: > 0 } timeout)
        {
            yield return new("dial_timeout", Quote(timeout));
        }

        if (host.OverridePath)
        {
            yield return new("override_path", "true");
        }

        if (host.SkipVerify is { } skip)
        {
            yield return new("skip_verify", skip ? "true" : "false");
        }

        var authorities = host.InlineCertificate is null ? host.Authorities : [.. host.Authorities, HostsFolder.FileName];
        if (authorities.Count > 0)
        {
            yield return new("ca", List(authorities.Select(file => Quote(Name(file, folder)))));
        }

        if (host.InlineCertificate is { } inline)
        {
            yield return new(CertificateKey, $"'''\n{inline}\n'''");
        }

        if (host.Clients.Count > 0)
        {
            // A list has either names or pairs. A file that holds both certificate and key may be named twice.
            var arePairs = host.Clients.Any(client => client.Key is not null);
            yield return new("client", List(host.Clients.Select(client => Quote(Name(client.Certificate, folder)) is var certificate && arePairs
                ? List([certificate, client.Key is { } key ? Quote(Name(key, folder)) : certificate])
                : certificate)));
        }
    }

    private static string Headers(RegistryHost host, string prefix) =>
        string.Concat(host.Headers.Select(header => $"{prefix}{Key(header.Key)} = {(header.Value is [var one] ? Quote(one) : List(header.Value.Select(Quote)))}\n"));

    private static string Rewrites(RegistryHost host, string prefix) => string.Concat(host.Rewrites.Select(rewrite => $"{prefix}{Quote(rewrite.Key)} = {Quote(rewrite.Value)}\n"));

    private static string Name(string file, string folder) =>
        file.StartsWith($"{folder}/", StringComparison.Ordinal) && file[(folder.Length + 1)..] is var name && !name.Contains('/', StringComparison.Ordinal) ? name : file;

    private static string List(IEnumerable<string> values) => $"[{string.Join(", ", values)}]";

    private static string Key(string key) => key.Length > 0 && key.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_') ? key : Quote(key);

    private static string Quote(string value) => ((TomlValue)value).ToString();
}
