namespace Peili.Containerd.Hosts;

/// <summary>A client certificate that containerd presents to a host.</summary>
/// <param name="Certificate">PEM file of the certificate.</param>
/// <param name="Key">PEM file of its key. If null, the certificate's file holds the key too.</param>
public sealed record ClientCertificate(string Certificate, string? Key);
