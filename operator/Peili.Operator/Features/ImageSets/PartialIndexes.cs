using Peili.Oci;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Finds the images whose index has several entries for a platform, while no copy has all of them. It is no fault: a set makes copies by
/// pulls, and a pull stores the layers of only one.
/// </summary>
internal static class PartialIndexes
{
    /// <summary>Returns a message with the remedy; null if each image has a copy that every containerd can pull.</summary>
    public static string? Describe(SetObservation seen)
    {
        var names = (
            from image in Enumerable.Range(0, seen.Images.Count)
            from copies in seen.NodesWithName(image).Where(node => seen.IsCopy(node, image)).GroupBy(node => node.Platform)
            select (Gap: copies.Min(node => seen.GapOf(node, image)), seen.Images[image].Name)).Distinct()
            .ToLookup(image => image.Gap, image => image.Name);
        var sentences = new List<string>();
        if (names.Contains(EntryGap.OtherEntry))
        {
            sentences.Add($"In an outage, containerd 2.1 and later may fail to pull {Names.Of([.. names[EntryGap.OtherEntry]])}.");
        }

        if (names.Contains(EntryGap.FirstEntry))
        {
            var images = Names.Of([.. names[EntryGap.FirstEntry]]);
            sentences.Add($"In an outage, containerd before 2.1 fails to pull {images}, and later ones may.");
        }

        return sentences.Count == 0
            ? null
            : $"{string.Join(' ', sentences)} No copy has all entries of the index for its platform. kubectl peili locate has the remedy.";
    }
}
