using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>A host that containerd asks for a registry, with the settings that count. Files have absolute paths of the host.</summary>
/// <param name="Url">The host's URL as hosts.toml has it; empty for the registry itself.</param>
public sealed record RegistryHost(string Url)
{
    /// <summary>Headers that containerd does not send on to another host.</summary>
    private static readonly string[] s_credentials = ["authorization", "www-authenticate", "proxy-authorization", "proxy-authenticate", "cookie", "cookie2"];

    private static readonly string[] s_dockerHub = ["registry-1.docker.io", "docker.io", "index.docker.io"];

    /// <summary>The place that names it, as file, line and column; null if no file does.</summary>
    public string? Place { get; init; }

    /// <summary>The operations that the host is asked for. If empty, all of them.</summary>
    public IReadOnlyList<string> Capabilities { get; init; } = [];

    /// <summary>The timeout of a connection, such as <c>1s</c>. If null, containerd's 30 s.</summary>
    public string? DialTimeout { get; init; }

    /// <summary>Whether the path of <see cref="Url"/> is used without <c>/v2</c>.</summary>
    public bool OverridePath { get; init; }

    /// <summary>Whether the server's certificate is accepted unverified. Null if the file does not set it.</summary>
    public bool? SkipVerify { get; init; }

    /// <summary>PEM files with CA certificates.</summary>
    public IReadOnlyList<string> Authorities { get; init; } = [];

    /// <summary>
    /// A certificate to trust, as PEM text that stands in hosts.toml itself. A missing <c>ca</c> file would fail all hosts of the
    /// registry, and this one comes and goes with the entry that needs it.
    /// </summary>
    public string? InlineCertificate { get; init; }

    /// <summary>Client certificates.</summary>
    public IReadOnlyList<ClientCertificate> Clients { get; init; } = [];

    /// <summary>Headers of every request.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Headers { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Patterns of repositories' names and what takes their place, which the containerd of k3s and RKE2 alone knows.</summary>
    public IReadOnlyDictionary<string, string> Rewrites { get; init; } = new Dictionary<string, string>();

    /// <summary>Hosts without a name in the same file: containerd asks none of them, and opens their certificates.</summary>
    internal IReadOnlyList<RegistryHost> Nameless { get; init; } = [];

    /// <summary>True for the last host of a file that has host tables and no <c>server</c> key. The containerd of k3s skips it.</summary>
    internal bool IsImplied { get; init; }

    /// <summary>Whether containerd has settings of TLS for it. Then it is asked by https first, even if its URL begins with http.</summary>
    public bool IsSecured => SkipVerify is not null || InlineCertificate is not null || Authorities.Count + Clients.Count > 0;

    /// <summary>Every file that containerd opens to ask this host.</summary>
    public IEnumerable<string> Files => Contents.Select(wanted => wanted.File).Distinct();

    /// <summary>The same files, each with what containerd must find in it.</summary>
    internal IEnumerable<(string File, string Content)> Contents =>
        Authorities.Concat(Clients.Select(client => client.Certificate)).Select(file => (file, CertificateFiles.Certificate))
            .Concat(Clients.Select(client => (client.Key ?? client.Certificate, CertificateFiles.Key)));

    /// <summary>Whether images are pulled from here.</summary>
    public bool Pulls => Capabilities.Count == 0 || Has("pull");

    /// <summary>Whether tags are resolved here too.</summary>
    public bool Resolves => Capabilities.Count == 0 || (Has("pull") && Has("resolve"));

    /// <summary>The URL that requests go to, without a slash at the end.</summary>
    /// <param name="registry">The registry that is asked for.</param>
    public string Endpoint(string registry) => Url.Length == 0 ? $"{DefaultUrl(registry)}/v2" : GoUrl.Endpoint(Url, OverridePath) ?? Url;

    /// <summary>Whether this host is the registry itself, under any of its addresses.</summary>
    /// <param name="registry">The registry's name; <see cref="HostsDirectory.Default"/> for any.</param>
    public bool Is(string registry) => Url.Length == 0 || GoUrl.Authority(Url) is { } authority && AddressesOf(registry).Contains(authority, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns true if this host has the address and port of a listener, with whatever scheme and path.</summary>
    public bool IsAt(Uri listener) => Url.Length > 0
        && Uri.TryCreate(Endpoint(HostsDirectory.Default), UriKind.Absolute, out var url)
        && url.Host == listener.Host
        && url.Port == listener.Port;

    /// <summary>Returns true for a header that containerd drops when it follows a redirect to another host.</summary>
    public static bool IsCredential(string header) => s_credentials.Contains(header, StringComparer.OrdinalIgnoreCase);

    /// <summary>This host with the certificates and headers of another one.</summary>
    public RegistryHost WithSettingsOf(RegistryHost other) =>
        this with { SkipVerify = other.SkipVerify, Authorities = other.Authorities, Clients = other.Clients, Headers = other.Headers };

    /// <summary>Whether both hosts have the same certificates and headers.</summary>
    public bool HasSettingsOf(RegistryHost other) =>
        SkipVerify == other.SkipVerify && Authorities.SequenceEqual(other.Authorities, StringComparer.Ordinal) && Clients.SequenceEqual(other.Clients)
        && HasSameHeadersAs(other);

    /// <summary>The URL that containerd asks for a registry without any configuration.</summary>
    /// <param name="registry">The registry's name.</param>
    public static string DefaultUrl(string registry) => registry == "docker.io" ? "https://registry-1.docker.io"
        : HostsDirectory.IsLoopback(registry) && !registry.EndsWith(":443", StringComparison.Ordinal) && registry.Contains(':', StringComparison.Ordinal) ? $"http://{registry}"
        : $"https://{registry}";

    /// <summary>Whether asking this host can do no less than asking <paramref name="other"/>: same address and rights, and everything that proves either side.</summary>
    internal bool Covers(RegistryHost other, string registry) =>
        Endpoint(registry) == other.Endpoint(registry)
        && IsImplied == other.IsImplied
        && CapabilitySet.SetEquals(other.CapabilitySet)
        && (other.SkipVerify != true || SkipVerify == true)
        && other.Authorities.All(Authorities.Contains)
        && (other.InlineCertificate is null || other.InlineCertificate == InlineCertificate)
        && other.Clients.All(Clients.Contains)
        && HasHeadersOf(other);

    /// <summary>Whether the release asks this host.</summary>
    internal bool IsAskedBy(ReleaseNumber release) => !(IsImplied && release.IsK3s);

    /// <summary>Whether both hosts are sent the same headers.</summary>
    internal bool HasSameHeadersAs(RegistryHost other) => Headers.Count == other.Headers.Count && HasHeadersOf(other);

    /// <summary>Whether every header of another host is also sent to this one.</summary>
    internal bool HasHeadersOf(RegistryHost other) =>
        other.Headers.All(header => Headers.TryGetValue(header.Key, out var values) && values.SequenceEqual(header.Value, StringComparer.Ordinal));

    private HashSet<string> CapabilitySet => [.. (Capabilities.Count == 0 ? ["pull", "resolve", "push"] : Capabilities).Where(capability => capability != "referrers")];

    /// <summary>In the default, which serves every registry, Docker Hub is the only host that cannot be a mirror of others.</summary>
    private static string[] AddressesOf(string registry) => registry switch
    {
        HostsDirectory.Default or "docker.io" => [.. s_dockerHub, .. s_dockerHub.Select(name => $"{name}:443")],
        _ when !registry.Contains(':', StringComparison.Ordinal) => [registry, $"{registry}:443", $"{registry}:80"],
        _ when registry.EndsWith(":443", StringComparison.Ordinal) || registry.EndsWith(":80", StringComparison.Ordinal) => [registry, registry[..registry.LastIndexOf(':')]],
        _ => [registry],
    };

    private bool Has(string capability) => Capabilities.Contains(capability, StringComparer.Ordinal);
}
