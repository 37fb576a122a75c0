using Peili.Crds;
using Peili.Terminal;

namespace Peili.Kubectl.Overview;

/// <summary>Notes the images and nodes that an ImageSet does not cover, although no condition of it fails.</summary>
internal static class ImageSetGaps
{
    public static IEnumerable<Problem> Find(ImageSet set)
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

        var awaited = (set.Status?.Images ?? []).Where(image => image.Reason == "AwaitingPod").Select(image => image.Name);
        foreach (var note in NameList.Note($"{name} makes no copies of these images, because no pod has run them", awaited))
        {
            yield return new(false, note, "To copy them now, list them in spec.images.");
        }
    }
}
