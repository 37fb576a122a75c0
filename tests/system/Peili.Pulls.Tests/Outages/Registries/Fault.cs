namespace Peili.Pulls.Tests.Outages.Registries;

#pragma warning disable MA0048 // A record and the values of its fields.
/// <summary>The step of a pull at which a registry fails, in the order in which a client reaches them.</summary>
public enum Step
{
    /// <summary>The host that references name.</summary>
    Registry,

    /// <summary>The host that the registry redirects to.</summary>
    Redirect,

    /// <summary>The host that issues tokens.</summary>
    Token,

    /// <summary>Every authorized request for a manifest or a blob. <c>/v2/</c> answers.</summary>
    Manifest,

    /// <summary>Requests for manifests that exist: the database works and the storage does not.</summary>
    StoredManifest,

    /// <summary>GET of a manifest, which a rate limit counts. HEAD works.</summary>
    ManifestDownload,

    /// <summary>The CDN, or the registry's own blobs.</summary>
    Blob,
}

/// <summary>The way in which a step fails.</summary>
public enum Failure
{
    UnknownName,
    NameServerFailure,
    ConnectionRefused,
    BlackHole,
    HandshakeReset,
    HandshakeClosed,
    HandshakeHangs,
    ExpiredCertificate,
    UnknownAuthority,
    WrongCertificateName,
    Page200,
    Page403,
    Page404,
    Page503,
    RedirectToPage,
    RedirectLoop,
    RequestReset,
    RequestHangs,
    Status429,
    Status500,
    Status503,
}

/// <summary>A failure at one step.</summary>
public sealed record Fault(Step Step, Failure Failure)
{
    /// <summary>True if the client gets no answer and no error.</summary>
    public bool IsSilent => Failure is Failure.BlackHole or Failure.HandshakeHangs or Failure.RequestHangs;

    /// <summary>True if the failure comes before any HTTP request.</summary>
    public bool IsBelowHttp => Failure < Failure.Page200;

    /// <summary>True if only a host with TLS can fail in this way.</summary>
    public bool NeedsTls => IsBelowHttp && Failure >= Failure.HandshakeReset;

    public override string ToString() => $"{Failure} at {Step}";
}
#pragma warning restore MA0048
