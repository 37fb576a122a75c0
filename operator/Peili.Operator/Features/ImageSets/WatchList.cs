using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Features.ImageSets;

/// <summary>One version of the images of all ImageSets.</summary>
internal sealed class WatchList
{
    /// <summary>Agents without an inventory get the whole list, and each of their replies grows with it.</summary>
    public const int MaxImages = 2000;

    /// <summary>Tag and length of a string in the request, and a share of the version.</summary>
    private const int Overhead = 8;

    /// <summary>containerd's name for each reference. Most lists are dropped as unchanged, so they are parsed on demand.</summary>
    private readonly Lazy<Dictionary<string, string>> _names;

    private readonly Lazy<Dictionary<string, string>> _references;

    /// <summary>Makes the list. Where the limits cut it, listed images go before those of workloads, and older sets before newer.</summary>
    public WatchList(IReadOnlyCollection<ImageSet> sets)
    {
        var (images, kept) = (new SortedSet<string>(StringComparer.Ordinal), new SortedSet<string>(StringComparer.Ordinal));
        var unverified = new SortedSet<string>(StringComparer.Ordinal);
        var listed = new List<string>();
        var bytes = 0;
        var oldestFirst = sets.OrderBy(set => set.Metadata.CreationTimestamp).ThenBy(set => set.Key.Name, StringComparer.Ordinal);
        var entries = oldestFirst.SelectMany(SetImages.Of, (set, image) => (set.Spec, Image: image));
        foreach (var (spec, image) in entries.OrderBy(entry => entry.Image.Workload.Length > 0))
        {
            var reference = ImageReferences.Of(image);
            string[] added = images.Contains(reference) ? [] : [reference];
            string[] keptNames = image.DeletedAt is null ? [] : KeptNamesOf(image);
            var unverifiedNames = spec.AllowUnverified ? keptNames : [];
            var more = added.Concat(keptNames).Concat(unverifiedNames).Sum(name => Encoding.UTF8.GetByteCount(name) + Overhead);
            if (images.Count + added.Length <= MaxImages && bytes + more <= AgentMethods.MaxWatchRequest)
            {
                images.UnionWith(added);
                kept.UnionWith(keptNames);
                unverified.UnionWith(unverifiedNames);
                bytes += more;
                if (image.Workload.Length == 0)
                {
                    listed.Add(reference);
                }
            }
            else
            {
                LeftOut.UnionWith(added);
            }
        }

        (Images, Kept) = ([.. images], [.. kept]);
        Unverified = [.. unverified];
        _names = new(() => Images.ToDictionary(image => image, ImageReference.Normalize, StringComparer.Ordinal));
        _references = new(() => Images.DistinctBy(NameOf, StringComparer.Ordinal)
            .ToDictionary(image => NameOf(image)!, StringComparer.Ordinal));
        var repositories = listed.Select(reference => ImageReference.ParseOrNull(reference)?.QualifiedRepository).OfType<string>();
        ListedRepositories = [.. repositories.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        SelectsWorkloads = sets.Any(set => set.Spec.Workloads is not null);
        CommonVersion = ComputeCommonVersion();
        Version = images.Count == 0 ? 0 : VersionOf([.. images, "", .. kept, .. unverified]);
    }

    public static WatchList Empty { get; } = new([]);

    public ulong Version { get; }

    public IReadOnlyList<string> Images { get; }

    /// <summary>The images beyond the limits.</summary>
    public HashSet<string> LeftOut { get; } = new(StringComparer.Ordinal);

    /// <summary>The names of the images that their registry has deleted. Every agent needs them.</summary>
    public IReadOnlyList<string> Kept { get; }

    /// <summary>Those of <see cref="Kept"/> whose set has <c>allowUnverified</c>.</summary>
    public IReadOnlyList<string> Unverified { get; }

    /// <summary>The repositories of the images in <c>spec.images</c>. Every agent needs them, to keep the layers of a first pull.</summary>
    public IReadOnlyList<string> ListedRepositories { get; }

    /// <summary>True if a set selects workloads. Every agent needs that, to keep the layers of a first pull.</summary>
    public bool SelectsWorkloads { get; }

    /// <summary>The version of what every agent needs; 0 if that is nothing.</summary>
    public ulong CommonVersion { get; }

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

    public bool Contains(string reference) => _names.Value.ContainsKey(reference);

    /// <summary>Returns containerd's name for a reference; null if the list does not have it.</summary>
    public string? NameOf(string reference) => _names.Value.GetValueOrDefault(reference);

    /// <summary>Returns true if containerd has this name for one of the references.</summary>
    public bool HasName(string name) => _references.Value.ContainsKey(name);

    /// <summary>Returns the first reference with this name.</summary>
    public string ReferenceOf(string name) => _references.Value[name];

    /// <summary>Serializes the <see cref="WatchRequest"/>.</summary>
    public byte[] ToRequest() =>
        new WatchRequest { Version = Version, Images = { Images }, Kept = { Kept }, Unverified = { Unverified } }.ToByteArray();

    private ulong ComputeCommonVersion()
    {
        if (Kept.Count == 0 && ListedRepositories.Count == 0 && !SelectsWorkloads)
        {
            return 0;
        }

        return VersionOf([SelectsWorkloads ? "workloads" : "", .. Kept, .. Unverified, "", .. ListedRepositories]);
    }

    /// <summary>The names under which pods ask for an image: as in the spec, as admitted, and by digest.</summary>
    private static string[] KeptNamesOf(ImageStatus image) => ImageReferences.HasDigest(image.Name)
        ? [image.Name, ImageReferences.Of(image)]
        : [image.Name, ImageReferences.Of(image), $"{image.Name}@{image.Digest}"];
}
