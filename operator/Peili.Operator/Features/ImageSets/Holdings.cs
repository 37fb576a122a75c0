using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.ImageSets;

/// <summary>The images of ImageSets that one node has.</summary>
/// <param name="Images">The images, ordered by name.</param>
/// <param name="Platform">The platform of the node.</param>
internal sealed record Holdings(HeldImage[] Images, string Platform)
{
    /// <summary>The version of a list with the names of the images.</summary>
    public ulong NamesVersion { get; } = Images.Length == 0 ? 0 : WatchList.VersionOf(Images.Select(image => image.Name));

    /// <summary>The time of the node's last report.</summary>
    public DateTimeOffset ReportedAt { get; init; }

    /// <summary>The list that the agent has reported on; null if its inventory covers every image.</summary>
    public WatchList? List { get; init; }

    /// <summary>Returns an image by containerd's name; null if the node does not have it.</summary>
    public HeldImage? Find(string name)
    {
        var index = Images.AsSpan().BinarySearch(new NameKey(name));
        return index >= 0 ? Images[index] : null;
    }

    private readonly record struct NameKey(string Name) : IComparable<HeldImage>
    {
        public int CompareTo(HeldImage? other) => string.CompareOrdinal(Name, other!.Name);
    }
}
