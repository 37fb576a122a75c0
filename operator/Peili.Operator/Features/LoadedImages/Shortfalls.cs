using Peili.AgentApi;
using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Compares a LoadedImage with its spec: enough copies, all of them pinned, and a name that every node can pull.</summary>
internal static class Shortfalls
{
    /// <summary>Lists the differences for an image with content, the most urgent first.</summary>
    public static IEnumerable<Shortfall> Of(
        PlannedImage planned, Condition ready, IReadOnlyCollection<MirrorNodes> mirrors, bool wasConfirmed)
    {
        var spec = planned.Image.Spec;
        if (ready.Status == "False")
        {
            yield return new Shortfall(ready.Reason, ready.Message, RemedyFor(ready.Reason, spec.Image));
            yield break;
        }

        var content = planned.Parsed!.Content!;
        if (mirrors.FirstOrDefault() is { } first && !mirrors.Any(mirror => planned.BelongsTo(mirror.Spec)))
        {
            var remedy = MirrorScope.FindRemedy(first.Spec, planned.Parsed.Reference, content.Digest)!;
            yield return new Shortfall(LoadedImageReasons.NameExcluded, "No RegistryMirror mirrors the name", remedy);
        }

        foreach (var shortfall in mirrors.Select(mirror => mirror.FindShortfall(planned, content, wasConfirmed)).OfType<Shortfall>())
        {
            yield return shortfall;
        }

        if (planned.Keepers.FirstOrDefault(node => node.Holds(content.Digest) && node.Status.CannotPin) is { } old)
        {
            yield return new Shortfall(
                LoadedImageReasons.NotPinned,
                $"containerd on {old.Name} is too old to pin the copy, so kubelet may delete it",
                "Upgrade containerd to 1.6.25, 1.7.10 or newer");
        }

        if (ready.Reason == LoadedImageReasons.Copying
            && planned.Keepers.FirstOrDefault(node => node.CopyOf(content.Digest)?.State == CopyState.NoSource) is { } stalled)
        {
            yield return new Shortfall(
                LoadedImageReasons.CopyStalled,
                $"{stalled.Name} finds no source for its copy",
                "Open the peer port between the nodes");
        }

        if (ready.Reason == LoadedImageReasons.FewerCopies)
        {
            var isSingleNode = spec.Copies == LoadedImageSpec.DefaultCopies && mirrors.Sum(mirror => mirror.Count) == 1;
            yield return isSingleNode
                ? new Shortfall(LoadedImageReasons.SingleNode, "The only node has the only copy", "Keep the archive, or add a node")
                : new Shortfall(ready.Reason, ready.Message, RemedyFor(ready.Reason, spec.Image));
        }
    }

    private static string RemedyFor(string reason, string image) => reason switch
    {
        LoadedImageReasons.FewerCopies => "Add or uncordon nodes of its platform, or load it again with fewer --copies",
        LoadedImageReasons.CopyFailed => "Repair that node, add another one, or load the image again with fewer --copies",
        LoadedImageReasons.NoCopy => $"Bring its nodes back, or load it again. If nothing needs it: kubectl peili unload {image}",
        LoadedImageReasons.NameNotAllowed => "Set spec.mode to Mirror, or add the prefix. If nothing needs the image, unload it",
        LoadedImageReasons.NameReserved => "Unload it, and load it under another name with --as",
        LoadedImageReasons.OverBudget => "Choose images to unload from kubectl peili images",
        _ => "Delete the LoadedImage, and use kubectl peili load",
    };
}
