using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Status.Overview;
using Peili.Terminal;

namespace Peili.Kubectl.Features.ImageSets;

/// <summary>The part of ImageSets in <c>kubectl peili status</c>.</summary>
internal static class ImageSetProblems
{
    public static Task<FeatureStatus> ReadStatusAsync(StatusInputs inputs, CancellationToken _) =>
        Task.FromResult(Find(inputs.ImageSets, inputs.Mirrors));

    public static FeatureStatus Find(IReadOnlyList<ImageSet> sets, IReadOnlyList<RegistryMirror> mirrors) =>
        new([.. OfConditions(sets, EmptyPools.Find(mirrors)), .. sets.SelectMany(FindGaps)]);

    private static IEnumerable<Problem> OfConditions(IReadOnlyList<ImageSet> sets, IReadOnlyList<RegistryMirror> emptyPools)
    {
        foreach (var set in sets)
        {
            var conditions = set.Status?.Conditions ?? [];
            var degraded = conditions.Where(condition => condition is { Type: "Degraded", Status: "True" });
            var notReady = conditions.Where(condition => condition is { Type: "Ready", Status: "False" });
            foreach (var condition in degraded.Concat(notReady).DistinctBy(condition => condition.Reason, StringComparer.Ordinal))
            {
                var awaitsNodes = condition.Reason == "NoNodes" && emptyPools.Any(pool => IsFor(set, pool));
                yield return new(
                    condition.Reason != "Pulling" && !awaitsNodes,
                    $"ImageSet {set.Metadata.Name}, {condition.Reason}: {condition.Message}",
                    $"kubectl describe imageset {set.Metadata.Name}");
            }
        }
    }

    /// <summary>Returns true if the set selects nodes as the pool does, or a node with just the labels that the pool requires.</summary>
    private static bool IsFor(ImageSet set, RegistryMirror pool)
    {
        var expressions = set.Spec.NodeSelectorExpressions.Where(own => !pool.Spec.NodeSelectorExpressions.Any(other =>
            other.Key == own.Key && other.Operator == own.Operator && other.Values.ToHashSet().SetEquals(own.Values)));
        return NodeSelection.Selects(set.Spec.NodeSelector, [.. expressions], pool.Spec.NodeSelector);
    }

    /// <summary>Notes the images and nodes that an ImageSet does not cover, although no condition of it fails.</summary>
    private static IEnumerable<Problem> FindGaps(ImageSet set)
    {
        var name = $"ImageSet {set.Metadata.Name}";
        var describe = $"kubectl describe imageset {set.Metadata.Name}";
        if ((set.Status?.ObservedGeneration ?? 0) < set.Metadata.Generation)
        {
            yield return new(false, $"{name}: its spec is not applied yet.", "Try again in a minute, then see the operator's log.");
            yield break;
        }

        var conditions = set.Status?.Conditions ?? [];
        var isDegraded = conditions.Any(condition => condition is { Type: "Degraded", Status: "True" });
        if (!isDegraded && conditions.FirstOrDefault(condition => condition is { Type: "Ready", Reason: "RolledOut" }) is { } ready)
        {
            yield return new(false, $"{name} is incomplete: {ready.Message}", describe);
        }

        if (conditions.FirstOrDefault(condition => condition.Reason is "PlatformWithoutCopy" or "EntriesMissing") is { } uncovered)
        {
            yield return new(false, $"{name}, {uncovered.Reason}: {uncovered.Message}", describe);
        }

        var awaited = (set.Status?.Images ?? []).Where(image => image.Reason == "AwaitingPod").Select(image => image.Name);
        foreach (var note in NameList.Note($"{name} makes no copies of these images, because no pod has run them", awaited))
        {
            yield return new(false, note, "To copy them now, list them in spec.images.");
        }
    }
}
