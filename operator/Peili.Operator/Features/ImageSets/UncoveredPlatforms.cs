using Peili.AgentApi;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Finds the platforms of a set's nodes for which a listed image has no copy. <c>spec.copies</c> counts over all platforms, and a copy has
/// the layers of only one. It is no fault: the image may not be built for the others, or not be needed there.
/// </summary>
internal static class UncoveredPlatforms
{
    /// <summary>Returns a message with the remedy; null if each platform has a copy of every image.</summary>
    public static string? Describe(SetObservation seen)
    {
        var platforms = seen.Nodes.Select(node => node.Platform).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        if (seen.Set.Spec.Copies == 0 || platforms.Count < 2)
        {
            return null;
        }

        var complete = Enumerable.Range(0, seen.Images.Count).Where(image => IsCompleteAndListed(seen, image)).ToList();
        var gaps = new List<string>();
        foreach (var platform in platforms)
        {
            var lacking = complete.Where(image => seen.CountsOf(image, platform).Copies == 0).Select(image => seen.Images[image].Name);
            if (lacking.ToList() is [_, ..] names)
            {
                gaps.Add($"No {platform} node has a copy of {Names.Of(names)}.");
            }
        }

        return gaps.Count == 0
            ? null
            : $"{string.Join(' ', gaps)} If pods need them there, use one set for each architecture, selected by kubernetes.io/arch.";
    }

    /// <summary>The image of a workload gets copies on each platform that uses it. Data for an image volume suits any platform.</summary>
    private static bool IsCompleteAndListed(SetObservation seen, int image) =>
        seen.Images[image].Workload.Length == 0 && seen.ShortageOf(image) == 0
        && !seen.HoldersOf(image).Any(node => seen.LayersOf(node, image) == LayerState.OtherPlatform);
}
