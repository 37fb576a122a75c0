using System.Text.Json.Serialization;

namespace Peili.Containerd.Hosts;

/// <summary>A host that we put into a registry's hosts.toml: the agent's registry listener on this node, or another mirror.</summary>
/// <param name="Url">
/// As it stands in the file, <c>https://127.0.0.1:29950</c>; containerd appends <c>/v2</c> to its path unless told otherwise.
/// </param>
public sealed record HostEntry(string Url)
{
    /// <summary>The agent listens on this node, so it accepts at once, or is not there.</summary>
    public const string AgentDialTimeout = "1s";

    /// <summary>Whether this is the agent's listener.</summary>
    public bool IsAgent { get; init; }

    /// <summary>What the listener wants in <see cref="RegistrySecretFile.HeaderName"/>; null when it wants nothing.</summary>
    public string? Secret { get; init; }

    /// <summary>Headers of every request to it.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    /// <summary>PEM files of the CAs it is believed under; paths as containerd sees them.</summary>
    public IReadOnlyList<string> Authorities { get; init; } = [];

    /// <summary>More of these CAs, as PEM text that <see cref="HostsDirectory"/> writes into a file and names; null for none.</summary>
    public string? AuthorityText { get; init; }

    /// <inheritdoc cref="RegistryHost.InlineCertificate"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? InlineCertificate { get; init; }

    /// <summary>PEM file of the client certificate, which may hold its key too.</summary>
    public string? ClientCertificate { get; init; }

    /// <summary>PEM file of its key.</summary>
    public string? ClientKey { get; init; }

    /// <summary>Whether its certificate is not looked at.</summary>
    public bool SkipVerify { get; init; }

    /// <summary>Whether the path of <see cref="Url"/> is taken as it is, without <c>/v2</c>.</summary>
    public bool OverridePath { get; init; }

    /// <summary>How long to wait for a connection, such as <c>1s</c>; null for containerd's 30 s. Before 2.0.7 containerd ignores it.</summary>
    public string? DialTimeout { get; init; }

    /// <summary>What it is asked for. Never <c>referrers</c>: containerd before 2.2 refuses the whole file.</summary>
    public IReadOnlyList<string> Capabilities { get; init; } = ["pull", "resolve"];

    /// <summary>The registries it serves; none for every one.</summary>
    public IReadOnlyList<string> Registries { get; init; } = [];

    /// <summary>How repositories are called there: patterns and what takes their place. Only the containerd of k3s and RKE2 knows it; others ignore it.</summary>
    public IReadOnlyDictionary<string, string> Rewrites { get; init; } = new Dictionary<string, string>();

    /// <summary>The host as it stands in a hosts.toml.</summary>
    internal RegistryHost ToHost() => new(Url)
    {
        Capabilities = Capabilities,
        DialTimeout = DialTimeout,
        OverridePath = OverridePath,
        SkipVerify = SkipVerify ? true : null,
        Authorities = Authorities,
        InlineCertificate = InlineCertificate,
        Rewrites = Rewrites,
        Clients = ClientCertificate is null ? [] : [new ClientCertificate(ClientCertificate, ClientKey)],
        Headers = (Secret is null ? Headers : Headers.Append(KeyValuePair.Create(RegistrySecretFile.HeaderName, Secret)))
            .ToDictionary(header => header.Key, header => (IReadOnlyList<string>)[header.Value], StringComparer.Ordinal),
    };
}
