using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>A registry mirror that containerd tries after the agent, such as a pull-through cache.</summary>
[Rule("!has(self.caSecretRef) || self.url.startsWith('https://')", Messages.HttpsWithAuthority)]
[Rule("!has(self.credentialsSecretRef) || self.url.startsWith('https://')", Messages.HttpsWithCredentials)]
public sealed record AdditionalMirror
{
    /// <summary>
    /// URL of the mirror, such as <c>https://cache.example.com/docker</c>. containerd appends /v2, unless the path ends with it or
    /// overridePath is true. At most 1024 characters.
    /// </summary>
    [Length(1024, Min = 1)]
    [Pattern(Patterns.HttpUrl, Patterns.HttpUrlMessage)]
    public required string Url { get; init; }

    /// <summary>
    /// Uses the path of url as the root of the registry API, as override_path in containerd's hosts.toml does. Set it for a cache such as
    /// <c>https://harbor.example.com/v2/hub</c>. If unset, containerd appends /v2.
    /// </summary>
    public bool? OverridePath { get; init; }

    /// <summary>
    /// Registries that this mirror serves. Each must be one of the registries of the RegistryMirror. If unset, the mirror serves all of them. At most 32, each of at most 260
    /// characters.
    /// </summary>
    [Items(32, Unique = true)]
    [Length(260, Min = 1)]
    [Pattern(Patterns.RegistryHost, Patterns.RegistryHostMessage)]
    public IReadOnlyList<string> Registries { get; init => field = value ?? []; } = [];

    /// <summary>Secret with the CA certificates of the mirror, PEM, in the key ca.crt. If unset, the node's trusted CAs are used.</summary>
    public LocalObjectReference? CaSecretRef { get; init; }

    /// <summary>Secret whose keys and values are sent as HTTP headers with each request to the mirror.</summary>
    public LocalObjectReference? HeadersSecretRef { get; init; }

    /// <summary>Secret of type kubernetes.io/basic-auth with the username and password for the mirror. They are stored on the nodes in files that only root can read.</summary>
    public LocalObjectReference? CredentialsSecretRef { get; init; }
}
