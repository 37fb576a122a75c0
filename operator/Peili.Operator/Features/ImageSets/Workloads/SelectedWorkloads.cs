using Peili.Crds;

namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>The workloads that an ImageSet selects.</summary>
/// <param name="Items">The workloads of the kinds that could be read.</param>
/// <param name="Problem">The reason why a kind cannot be read; null if all can.</param>
internal sealed record SelectedWorkloads(
    IReadOnlyList<(WorkloadKind Kind, Workload Workload)> Items, (string Reason, string Message)? Problem = null)
{
    public static SelectedWorkloads None { get; } = new([]);

    /// <summary>The images of their pods; null if pods cannot be read.</summary>
    public PodIndex? Pods { get; init; }

    /// <summary>The reason why pods cannot be read, if the set works without them.</summary>
    public (string Reason, string Message)? Warning { get; init; }

    /// <summary>
    /// Returns the images of a workload's pods. Without pods its status has to do, but admission may have renamed what they have run.
    /// So these images have no time: they count only once a node has them.
    /// </summary>
    public IReadOnlyList<PodImage> PodImagesOf(WorkloadKind kind, Workload workload) => Pods?.ImagesOf(kind, workload.Key)
        ?? [.. workload.Images.Where(_ => workload.HasRunTemplate).Select(image => new PodImage(image, DateTimeOffset.MaxValue))];

    /// <summary>Returns the images that their pods have run, and since when.</summary>
    public Dictionary<string, DateTimeOffset> FindRunImages()
    {
        var run = new Dictionary<string, DateTimeOffset>(StringComparer.Ordinal);
        foreach (var (reference, since) in Items.SelectMany(item => PodImagesOf(item.Kind, item.Workload)))
        {
            if (since <= run.GetValueOrDefault(reference, DateTimeOffset.MaxValue))
            {
                run[reference] = since.Value;
            }
        }

        return run;
    }
}
