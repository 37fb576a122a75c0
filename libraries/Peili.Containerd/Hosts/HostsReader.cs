using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Peili.Containerd.Configuration;
using Peili.Containerd.Toml;

namespace Peili.Containerd.Hosts;

/// <summary>Reads a hosts.toml by the rules of a containerd release, whose parsers accept and ignore different things.</summary>
internal sealed partial class HostsReader
{
    private readonly string _folder;
    private readonly ReleaseNumber _release;
    private readonly HostsDocument _document;

    private HostsReader(string folder, ReleaseNumber release, HostsDocument document)
    {
        _folder = folder;
        _release = release;
        _document = document;
    }

    private bool IsOld => _release.HasLegacyHostsParser;

    /// <summary>The hosts in the order in which containerd tries them; the last is the one that <c>server</c> names.</summary>
    /// <param name="toml">The file's content.</param>
    /// <param name="folder">Its folder, which relative paths start from.</param>
    /// <param name="release">The containerd release.</param>
    /// <exception cref="HostsRefusedException">The release ignores the file, or crashes on it.</exception>
    public static IReadOnlyList<RegistryHost> Read(byte[] toml, string folder, ReleaseNumber release)
    {
        var file = $"{folder}/{HostsFolder.FileName}";
        try
        {
            var document = HostsDocument.Parse(file, TomlEncoding.Decode(toml, release), release.HasLegacyHostsParser);
            return new HostsReader(folder, release, document).Read();
        }
        catch (TomlException exception)
        {
            throw new HostsRefusedException(TomlFault.In(file, exception).Message);
        }
        catch (InvalidDataException exception)
        {
            throw new HostsRefusedException(exception.Message);
        }
    }

    private List<RegistryHost> Read()
    {
        if (IsOld && _document.HeaderWithBracket is { } place)
        {
            throw new HostsRefusedException($"{place}: containerd 1 cannot read a header with a bracket in quotes, such as that of an IPv6 address");
        }

        var hosts = _document.Root.GetValueOrDefault("host") switch
        {
            TomlTable table => table,
            null when !_release.RequiresHostTable => null,
            null => throw new HostsRefusedException($"{_document.File}: has no [host], without which containerd 1 ignores the file"),
            var other => throw Wrong(other, "host", "tables"),
        };
        if (hosts?.FirstOrDefault(host => host.Value is not TomlTable) is { Value: not null } wrong)
        {
            throw new HostsRefusedException($"{_document.Place(wrong.Value)}: \"{wrong.Key}\" must be a table", isFatal: IsOld && hosts.Count > 1);
        }

        var order = hosts is null ? [] : IsOld ? _document.HostsByPosition : _document.HostsByHeader;
        foreach (var (_, other) in (hosts ?? []).Where(host => !order.Contains(host.Key)))
        {
            CheckTypes((TomlTable)other);
        }

        // [Host."..."] is no host either, and checked all the same.
        foreach (var (key, other) in _document.Root.Where(entry => !IsOld && entry.Key != "host" && string.Equals(entry.Key, "host", StringComparison.OrdinalIgnoreCase)))
        {
            foreach (var (_, host) in other as TomlTable ?? throw Wrong(other, key, "tables"))
            {
                CheckTypes(host as TomlTable ?? throw Wrong(host, key, "tables"));
            }
        }

        var server = Find(_document.Root, "server") is { } value ? Text(value, "server") : string.Empty;

        // One without a name is never asked, but its settings can have the whole file ignored, and its certificates must be there.
        var found = order.Select(host => Host(host, (TomlTable)hosts![host])).ToLookup(host => host.Url.Length > 0);
        var last = Host(server, _document.Root) with
        {
            Nameless = [.. found[false]],
            IsImplied = order.Count > 0 && !_document.HasServerKey,
        };
        return [.. found[true], last.Url.Length == 0 ? last with { Capabilities = [], OverridePath = false } : last];
    }

    /// <summary>containerd 2 does not look into a host without a header of its own, but its values must have the right types.</summary>
    private void CheckTypes(TomlTable table)
    {
        _ = Find(table, "capabilities") is { } capabilities ? Texts(capabilities, "capabilities").Count : 0;
        _ = Find(table, "dial_timeout") is { } timeout ? Text(timeout, "dial_timeout") : null;
        _ = Find(table, "override_path") is { } path && Boolean(path, "override_path");
        _ = Find(table, "skip_verify") is { } skip && Boolean(skip, "skip_verify");
        if (Find(table, "header") is { } header and not TomlTable)
        {
            throw Wrong(header, "header", "a table");
        }
    }

    private List<string> Texts(TomlValue value, string key) =>
        [.. (value as TomlArray ?? throw Wrong(value, key, "a list of strings")).Select(item => Text(item, key))];

    private RegistryHost Host(string url, TomlTable table)
    {
        if (url.Length > 0 && GoUrl.Endpoint(url, false) is null)
        {
            throw new HostsRefusedException($"{_document.Place(table)}: \"{url}\" is not the URL of a host");
        }

        var host = new RegistryHost(url)
        {
            Place = _document.Place(table),
            Capabilities = [.. Capabilities(table)],
            DialTimeout = !_release.HasDialTimeout || Find(table, "dial_timeout") is not { } timeout ? null : Duration(timeout),
            OverridePath = Find(table, "override_path") is { } path && Boolean(path, "override_path"),
            SkipVerify = Find(table, "skip_verify") is { } skip ? Boolean(skip, "skip_verify") : null,
            Authorities = Find(table, "ca") switch
            {
                null => [],
                TomlScalar { Value: string one } => [Absolute(one)],
                TomlArray { Kind: TomlKind.Array } list => [.. list.Select(item => Absolute(Text(item, "ca")))],
                var other => throw Wrong(other, "ca", "a string or a list of strings"),
            },
            Rewrites = (table.GetValueOrDefault("rewrite") as TomlTable ?? []).Where(rewrite => rewrite.Value is TomlScalar { Value: string })
                .ToDictionary(rewrite => rewrite.Key, rewrite => rewrite.Value.AsString(), StringComparer.Ordinal),
            Clients = Find(table, "client") switch
            {
                null => [],
                TomlScalar { Value: string one } => [new ClientCertificate(Absolute(one), null)],
                TomlArray list => [.. list.Select(Client)],
                var other => throw Wrong(other, "client", "a string, a list of strings or a list of pairs"),
            },
            Headers = Find(table, "header") switch
            {
                null => new Dictionary<string, IReadOnlyList<string>>(),
                TomlTable headers => headers.ToDictionary(header => header.Key, Header, StringComparer.Ordinal),
                var other => throw Wrong(other, "header", "a table"),
            },
        };
        return WithInlineCertificate(host, table);
    }

    private RegistryHost WithInlineCertificate(RegistryHost host, TomlTable table)
    {
        var file = Absolute(HostsFolder.FileName);
        if (!host.Authorities.Contains(file) || Find(table, HostsText.CertificateKey) is not TomlScalar { Value: string text }
            || !PemEncoding.TryFind(text, out var pem))
        {
            return host;
        }

        return host with { Authorities = [.. host.Authorities.Where(other => other != file)], InlineCertificate = text[pem.Location] };
    }

    private IEnumerable<string> Capabilities(TomlTable table)
    {
        if (Find(table, "capabilities") is not { } value)
        {
            yield break;
        }

        foreach (var item in value as TomlArray ?? throw Wrong(value, "capabilities", "a list of strings"))
        {
            var capability = Text(item, "capabilities").ToLowerInvariant();
            yield return capability is "pull" or "resolve" or "push" || (capability == "referrers" && _release.HasReferrersCapability)
                ? capability
                : throw new HostsRefusedException($"{_document.Place(item)}: containerd {_release.Major}.{_release.Minor} does not know the capability \"{capability}\" and ignores the whole file for it");
        }
    }

    private ClientCertificate Client(TomlValue value) => value switch
    {
        TomlScalar { Value: string one } => new ClientCertificate(Absolute(one), null),
        TomlArray { Count: 2 } pair => new ClientCertificate(Absolute(Text(pair[0], "client")), Absolute(Text(pair[1], "client"))),
        _ => throw Wrong(value, "client", "a string, a list of strings or a list of pairs"),
    };

    private IReadOnlyList<string> Header(KeyValuePair<string, TomlValue> header) => header.Value switch
    {
        TomlScalar { Value: string one } => [one],
        TomlArray list => [.. list.Select(item => Text(item, header.Key))],
        var other => throw Wrong(other, header.Key, "a string or a list of strings"),
    };

    private string Duration(TomlValue value)
    {
        var text = Text(value, "dial_timeout");
        return text.Length == 0 || GoDuration().IsMatch(text) ? text : throw new HostsRefusedException($"{_document.Place(value)}: \"{text}\" is no duration such as \"1s\"");
    }

    private string Text(TomlValue value, string key) => value is TomlScalar { Value: string text } ? text : throw Wrong(value, key, "a string");

    private bool Boolean(TomlValue value, string key) => value is TomlScalar { Value: bool boolean } ? boolean : throw Wrong(value, key, "true or false, without quotes");

    /// <summary>containerd 1 looks for a key as it is, or in capitals; containerd 2 ignores case, and the last one counts.</summary>
    private TomlValue? Find(TomlTable table, string key) => IsOld
        ? table.GetValueOrDefault(key) ?? table.GetValueOrDefault(key.ToUpperInvariant())
        : table.LastOrDefault(entry => string.Equals(entry.Key, key, StringComparison.OrdinalIgnoreCase)).Value;

    private string Absolute(string path) => path.StartsWith('/') ? path : $"{_folder}/{path}";

    private HostsRefusedException Wrong(TomlValue value, string key, string wanted) => new($"{_document.Place(value)}: {key} must be {wanted}");

    [GeneratedRegex(@"^[-+]?(0|([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h)(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*)$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex GoDuration();
}
