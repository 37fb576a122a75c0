namespace Peili.AgentApi.Reports.LoadedImages;

/// <summary>What the plugin requests of an agent through a forwarded port. An error's body is a message for the user.</summary>
internal static class LoadRoutes
{
    /// <summary>
    /// POST, with the upload's token. The agent fetches from peers what it can, and lists the digests that it still lacks, one on each
    /// line. It learns of a manifest's children only when it has the manifest. An empty list means that the image is pinned.
    /// </summary>
    public const string Missing = "/loaded/missing";

    /// <summary>
    /// Followed by a digest. PUT, with the upload's token, stores a blob of that list. GET, with the download token of a LoadedImage,
    /// returns a blob of a pinned image.
    /// </summary>
    public const string Blobs = "/loaded/blobs/";

    /// <summary>GET returns a <see cref="DiskRoom"/>.</summary>
    public const string Room = "/loaded/room";

    /// <summary>
    /// A query of <see cref="Missing"/>. The line of a blob that has partly arrived then ends with a space and the number of those bytes.
    /// </summary>
    public const string WithOffsets = "offsets";

    /// <summary>A query parameter of PUT, with such a number. The body is the rest of the blob.</summary>
    public const string Offset = "offset";
}
