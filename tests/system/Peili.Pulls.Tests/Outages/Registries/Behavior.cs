namespace Peili.Pulls.Tests.Outages.Registries;

#pragma warning disable MA0048 // A record and the values of its fields.
/// <summary>How clients authenticate.</summary>
public enum Authentication
{
    None,

    /// <summary>Basic authentication by a web server in front of the registry, whose 401 has an HTML body.</summary>
    Basic,

    /// <summary>Tokens from the registry's own host, as at Harbor.</summary>
    OwnTokens,

    /// <summary>Tokens from another host of the same domain, as at Docker Hub.</summary>
    SiblingTokens,

    /// <summary>Tokens from another domain.</summary>
    ForeignTokens,
}

/// <summary>How a registry with tokens refuses a private or unknown repository.</summary>
public enum Denial
{
    InsufficientScope,
    Forbidden,
    NotFound,
    NoToken,
}

/// <summary>The source of blobs.</summary>
public enum BlobSource
{
    Registry,
    Cdn,

    /// <summary>The registry redirects without a lookup. The bucket answers 403 for a missing object, as S3 does.</summary>
    Bucket,
}

/// <summary>The answer to HEAD of a manifest.</summary>
public enum HeadAnswer
{
    Complete,
    NoDigest,
    NoLength,
    NotAllowed,
}

/// <summary>The transport. All but the first need a hosts.toml.</summary>
public enum Transport
{
    PublicCa,
    OwnCa,
    PlainHttp,
}

/// <summary>The way from a node to the registry. On all but the first, the agent's way differs from containerd's.</summary>
public enum Route
{
    Direct,

    /// <summary>Each host also has an IPv6 address, whose packets are dropped.</summary>
    DeadIPv6,

    /// <summary>Only the proxy in containerd's environment resolves the names.</summary>
    ContainerdProxy,

    /// <summary>The node's name server answers. The cluster's, which the agent uses, does not.</summary>
    NoClusterDns,
}

/// <summary>The properties in which healthy registries differ.</summary>
public sealed record Behavior
{
    /// <summary>Tokens from another host and blobs from a CDN.</summary>
    public static Behavior DockerHub { get; } = new() { Authentication = Authentication.SiblingTokens, Blobs = BlobSource.Cdn };

    public Authentication Authentication { get; init; }

    public Denial Denial { get; init; }

    public BlobSource Blobs { get; init; }

    /// <summary>True if the registry answers <c>/v2/</c> and redirects all else to another host, as registry.k8s.io does.</summary>
    public bool Redirects { get; init; }

    public HeadAnswer Head { get; init; }

    public Transport Transport { get; init; }

    /// <summary>True if the handshake fails without <see cref="FakeInternet.ClientCertificateFile"/>.</summary>
    public bool NeedsClientCertificate { get; init; }

    public Route Route { get; init; }

    /// <summary>The delay of every answer.</summary>
    public int DelayMilliseconds { get; init; }
}
#pragma warning restore MA0048
