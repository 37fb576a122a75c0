using System.Globalization;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Explains why an image has too few copies although no pull fails.</summary>
internal sealed class LostCopies(SetObservation seen, PullHistory history)
{
    /// <summary>A repair that ends within this time is not reported.</summary>
    private static readonly TimeSpan s_repairTime = TimeSpan.FromSeconds(30);

    private readonly ILookup<string, (string Node, string Image, DateTimeOffset Until)> _delayed =
        history.ListDelayedRepairs(seen.Now).ToLookup(repair => repair.Image, StringComparer.Ordinal);

    private readonly HashSet<string> _silent =
        seen.Nodes.Select(node => node.Name).Where(seen.Watched.IsSilent).ToHashSet(StringComparer.Ordinal);

    /// <summary>Returns true for a reason that <see cref="Find"/> returns.</summary>
    public static bool IsReason(string reason) =>
        reason is ImageSetReasons.ImageRemoved or ImageSetReasons.CopiesUnreachable or ImageSetReasons.NoCopyLeft;

    /// <summary>Returns the reason and a message with the remedy; null if the copies are there, or on their way.</summary>
    public (string Reason, string Message)? Find(int image) => FindRemoved(image) ?? FindUnreachable(image) ?? FindSlowRepair(image);

    /// <summary>A pull can hang for hours without an error. An image with a digest has been on a node before.</summary>
    private (string, string)? FindSlowRepair(int image)
    {
        var status = seen.Images[image];
        if (status.Digest.Length == 0 || seen.Watched.HoldersOf(seen.ReferenceOf(image)).Count > 0)
        {
            return null;
        }

        var slow = seen.Pods.FirstOrDefault(pod => seen.Now - pod.Metadata.CreationTimestamp > s_repairTime);
        return slow is null
            ? null
            : (ImageSetReasons.NoCopyLeft, "No node has the image any more, and the set's pulls have not ended. "
                + $"kubectl -n {slow.Metadata.Namespace} describe pod {slow.Metadata.Name} shows their progress.");
    }

    private (string, string)? FindRemoved(int image)
    {
        var name = seen.Images[image].Name;
        var delayed = _delayed[name].Where(repair => !seen.Has(seen.FindNode(repair.Node)!, image)).ToList();
        if (delayed.Count == 0 || seen.ShortageOf(image) == 0 || (seen.Set.Spec.Copies > 0 && IsComing(name)))
        {
            return null;
        }

        var nodes = Names.Of([.. delayed.Select(repair => repair.Node).Order(StringComparer.Ordinal)]);
        var next = delayed.Min(repair => repair.Until).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        return (ImageSetReasons.ImageRemoved, $"The image keeps being removed from {nodes}, and the next pull is at {next}. "
            + "kubelet removes unused images when the disk is full: free disk space there.");
    }

    /// <summary>A set without <c>copies</c> promises an image only to each node's own pods, which need no agent for it.</summary>
    private (string, string)? FindUnreachable(int image)
    {
        if (_silent.Count == 0 || seen.Set.Spec.Copies == 0)
        {
            return null;
        }

        var copies = seen.HoldersOf(image).Where(node => seen.IsCopy(node, image)).Select(node => node.Name).ToLookup(_silent.Contains);
        var nodes = Names.Of([.. copies[true].Order(StringComparer.Ordinal)]);
        return copies.Contains(true) && copies[false].Count() < seen.Copies
            ? (ImageSetReasons.CopiesUnreachable, $"The copies on {nodes} cannot be reached. kubectl peili nodes shows why.")
            : null;
    }

    private bool IsComing(string image) => history.Pods.Values.Any(pod => pod.Images.Contains(image))
        || history.Staged.Values.Any(images => images.Any(staged => staged.Image == image));
}
