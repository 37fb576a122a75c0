using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Crds;

namespace Peili.Operator.Images;

/// <summary>One version of the list of images that all agents watch.</summary>
internal sealed class WatchList
{
    /// <summary>Every reply of every agent grows with the list.</summary>
    public const int MaxImages = 2000;

    /// <summary>Tag and length of a string in the request, and a share of the version.</summary>
    private const int Overhead = 8;

    /// <summary>Makes the list. Where the limits cut it, listed images go before those of workloads, and older sets before newer.</summary>
    public WatchList(IEnumerable<ImageSet> sets)
    {
        var (images, kept) = (new SortedSet<string>(StringComparer.Ordinal), new SortedSet<string>(StringComparer.Ordinal));
        var bytes = 0;
        foreach (var image in sets.OrderBy(set => set.Metadata.CreationTimestamp).ThenBy(set => set.Key.Name, StringComparer.Ordinal)
            .SelectMany(SetImages.Of).OrderBy(image => image.Workload.Length > 0))
        {
            var reference = ImageReferences.Of(image);
            string[] added = images.Contains(reference) ? [] : [reference];
            string[] keptNames = image.DeletedAt is null ? [] : KeptNamesOf(image);
            var more = added.Concat(keptNames).Sum(name => Encoding.UTF8.GetByteCount(name) + Overhead);
            if (images.Count + added.Length <= MaxImages && bytes + more <= AgentMethods.MaxWatchRequest)
            {
                images.UnionWith(added);
                kept.UnionWith(keptNames);
                bytes += more;
            }
            else
            {
                LeftOut.UnionWith(added);
            }
        }

        (Images, Kept) = ([.. images], [.. kept]);
        Positions = Images.Index().ToDictionary(image => image.Item, image => image.Index, StringComparer.Ordinal);
        Version = images.Count == 0 ? 0 : VersionOf([.. images, "", .. kept]);
    }

    public ulong Version { get; }

    public IReadOnlyList<string> Images { get; }

    public IReadOnlyDictionary<string, int> Positions { get; }

    /// <summary>The images beyond the limits.</summary>
    public HashSet<string> LeftOut { get; } = new(StringComparer.Ordinal);

    private IReadOnlyList<string> Kept { get; }

    /// <summary>A number that tells lists apart, and is the same for every leader.</summary>
    public static ulong VersionOf(IEnumerable<string> references)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var reference in references)
        {
            hash.AppendData(Encoding.UTF8.GetBytes($"{reference}\n"));
        }

        return BinaryPrimitives.ReadUInt64LittleEndian(hash.GetHashAndReset());
    }

    /// <summary>Serializes the <see cref="WatchRequest"/>.</summary>
    public byte[] ToRequest() => new WatchRequest { Version = Version, Images = { Images }, Kept = { Kept } }.ToByteArray();

    /// <summary>The names under which pods ask for an image: as in the spec, as admitted, and by digest.</summary>
    private static string[] KeptNamesOf(ImageStatus image) => image.Name.Contains('@', StringComparison.Ordinal)
        ? [image.Name, ImageReferences.Of(image)]
        : [image.Name, ImageReferences.Of(image), $"{image.Name}@{image.Digest}"];
}
