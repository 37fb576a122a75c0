namespace Peili.NodeAgent.Common.Protocol;

/// <summary>The headers by which agents tell each other about the names of manifests.</summary>
internal static class NameHeaders
{
    /// <summary>In a request for a manifest: the sender does not ask for a pull that <see cref="ContentRequest.HasNoGrant"/>.</summary>
    public const string ChecksGrants = "Peili-Checks-Grants";

    /// <summary>
    /// In the response: <c>true</c> if the holder has the manifest from the repository of the request, else <c>false</c>.
    /// </summary>
    public const string HasName = "Peili-Has-Name";

    /// <summary>In the 404 for a HEAD request: the content is on the disk, but is not mirrored.</summary>
    public const string Withheld = "Peili-Withheld";
}
