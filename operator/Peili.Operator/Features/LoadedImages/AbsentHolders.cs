using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Tracks the nodes that may still have a copy of a loaded image on their disks, to tell whether a lost one can return.</summary>
internal sealed class AbsentHolders(ClusterCache cache, AgentReports reports)
{
    /// <summary>Returns a new status with its absent nodes.</summary>
    /// <param name="status">The new status.</param>
    /// <param name="stored">The stored one, which is the only memory of earlier holders.</param>
    /// <param name="planned">The image.</param>
    public LoadedImageStatus AddTo(LoadedImageStatus status, LoadedImageStatus? stored, PlannedImage planned)
    {
        if (planned.Image.Spec.Content?.Digest is not { } digest)
        {
            return status;
        }

        var silent = planned.Keepers
            .Where(node => !node.IsReachable && (node.CopyOf(digest) is not null || node.Name == stored?.UploadNode))
            .Select(node => node.Name);
        var earlier = stored is null ? [] : stored.Nodes.Concat(stored.AbsentNodes);
        var absent = earlier.Concat(silent).Except(status.Nodes, StringComparer.Ordinal);
        if (status.Copies > 0)
        {
            absent = absent.Where(node => Exists(node) && reports.Of(node) is not { IsReachable: true });
        }

        // If the list is cut, the nodes that can return stay in it.
        var names = absent.OrderByDescending(Exists).ThenBy(node => node, StringComparer.Ordinal).ToList();
        return status with { AbsentNodes = names, HoldersDeleted = planned.IsLost && names.Count > 0 && !names.Exists(Exists) };
    }

    private bool Exists(string node) => cache.Nodes.Items.ContainsKey(new NamespacedName(null, node));
}
