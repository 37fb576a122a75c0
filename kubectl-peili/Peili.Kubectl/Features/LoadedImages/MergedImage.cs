using System.Text;
using System.Text.Json.Nodes;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Joins images of one name for different platforms. Distributions have a bundle for each architecture.</summary>
internal sealed class MergedImage(IReadOnlyList<ArchiveImage> parts, Descriptor index, byte[]? generated) : IBlobSource
{
    /// <summary>Returns true if no node would have to choose between two of the images.</summary>
    public static bool CanMerge(IEnumerable<ArchiveImage> images) =>
        images.SelectMany(image => image.NodePlatforms).CountBy(platform => platform).All(count => count.Value == 1);

    /// <summary>Parts of one index keep its digest. Other images get a new index.</summary>
    public static ArchiveImage Merge(IReadOnlyList<ArchiveImage> images)
    {
        var first = images[0];
        var platforms = images.SelectMany(image => image.Platforms)
            .OrderBy(platform => platform.NodePlatforms[0].Architecture, StringComparer.Ordinal).ToList();
        if (images.All(image => image.Target.Digest == first.Target.Digest))
        {
            var further = images.SelectMany(image => image.FurtherEntries).ToList();
            var present = platforms.Concat(further).Select(entry => entry.Content.Manifest.Digest);
            return first with
            {
                Platforms = platforms,
                FurtherEntries = further,
                MissingEntries = [.. images.SelectMany(image => image.MissingEntries).Except(present)],
                Source = new MergedImage(images, first.Target, generated: null),
            };
        }

        var entries = platforms.SelectMany(platform => platform.NodePlatforms.Select(node => EntryOf(platform.Content.Manifest, node)));
        var manifests = new JsonArray([.. entries]);
        var json = new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = MediaTypes.OciIndex, ["manifests"] = manifests };
        var bytes = Encoding.UTF8.GetBytes(json.ToJsonString());
        var index = ArchiveDescriptors.Describe(MediaTypes.OciIndex, bytes);
        var belowIndex = platforms.ConvertAll(platform => platform with { Content = platform.Content with { Indexes = [index] } });
        return new ArchiveImage(first.Name, index, belowIndex, new MergedImage(images, index, bytes));
    }

    public Stream? TryOpen(Descriptor blob)
    {
        if (generated is not null && blob.Digest == index.Digest)
        {
            return new MemoryStream(generated, writable: false);
        }

        return parts.FirstOrDefault(part => part.Blobs.Any(own => own.Digest == blob.Digest))?.Source.TryOpen(blob);
    }

    private static JsonObject EntryOf(Descriptor manifest, Platform node)
    {
        var entry = (manifest.MediaType.Length > 0 ? manifest : manifest with { MediaType = MediaTypes.OciManifest }).ToJson();
        entry["platform"] = new JsonObject { ["architecture"] = node.Architecture, ["os"] = node.Os };
        return entry;
    }
}
