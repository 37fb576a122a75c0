using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Status.Overview;

/// <summary>An ImageSet at a glance.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Images">Number of its images.</param>
/// <param name="Size">Their size together, compressed.</param>
/// <param name="Nodes">Its nodes, counted.</param>
/// <param name="Conditions">Its conditions.</param>
/// <param name="Created">Creation time.</param>
internal sealed record ImageSetOverview(string Name, int Images, string Size, ImageSetNodes Nodes, IReadOnlyList<Condition> Conditions, DateTimeOffset? Created)
{
    public static ImageSetOverview Of(ImageSet set) => new(
        set.Metadata.Name ?? "", Math.Max(set.Spec.Images.Count, set.Status?.ImageCount ?? 0),
        set.Status?.Size ?? "", set.Status?.Nodes ?? new ImageSetNodes(), set.Status?.Conditions ?? [], set.Metadata.CreationTimestamp);

    /// <summary>One of its conditions; null where it does not have it.</summary>
    public Condition? Condition(string type) => Conditions.FirstOrDefault(condition => condition.Type == type);
}
