namespace Peili.AgentApi.Reports.Coverage;

/// <summary>The predicted result of a pull on an empty node in an outage.</summary>
/// <param name="Image">The image, as the request named it.</param>
/// <param name="Obstacle">The reason why the pull would fail.</param>
/// <param name="Digest">The digest that the nodes would resolve it to; null if none has it.</param>
/// <param name="Copies">The complete copies of that digest. A pull can also succeed without any, from parts on several nodes.</param>
/// <param name="IsSample">True if there may be more copies.</param>
/// <param name="OnlyOn">A node that is the only source of the tag or of a blob; null if every part has two.</param>
/// <param name="MissingBlobs">The number of blobs that no node has.</param>
/// <param name="Silent">Nodes that may hold a part, but did not respond.</param>
internal sealed record ImageCopies(
    string Image,
    PullObstacle Obstacle,
    string? Digest,
    IReadOnlyList<ImageCopy> Copies,
    bool IsSample,
    string? OnlyOn,
    int MissingBlobs,
    IReadOnlyList<string> Silent)
{
    /// <summary>Who would get the image; null unless <c>--private-images</c> is <c>Verified</c>.</summary>
    public ImageGrant? Grant { get; init; }

    /// <summary>For <see cref="ImageGrant.Credentials"/>, the time of the oldest of these grants; otherwise null.</summary>
    public DateTimeOffset? GrantedSince { get; init; }

    /// <summary>True if the nodes have the files of the index's first entry for the platform only in a later entry.</summary>
    public bool LacksFirstEntry { get; init; }

    /// <summary>True if the nodes have the first entry, but lack a part of a later one. That is no <see cref="Obstacle"/>.</summary>
    public bool LacksOtherEntry { get; init; }

    /// <summary>The result for an image whose copies were not counted.</summary>
    public static ImageCopies Of(string image, PullObstacle obstacle) => new(image, obstacle, null, [], false, null, 0, []);
}
