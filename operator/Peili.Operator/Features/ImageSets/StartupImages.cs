using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;
using Peili.Operator.Mirror.Nodes;
using Peili.Shared;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Decides how long a new node keeps the startup taint for the images that it is to have first (<c>spec.startupWait</c>).</summary>
internal sealed class StartupImages(ClusterCache cache, WatchedImages watched, TimeProvider time) : IStartupGate
{
    /// <summary>An operator that has just started does not know the ImageSets for a moment.</summary>
    private static readonly TimeSpan s_startPatience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_again = TimeSpan.FromSeconds(2);

    private readonly long _start = time.GetTimestamp();

    public TimeSpan? WaitFor(Node node, TimeSpan waited)
    {
        if (!cache.ImageSets.HasSynced)
        {
            return time.GetElapsedTime(_start) < s_startPatience ? s_again : null;
        }

        return watched.WhyNot(node) is null && cache.ImageSets.Items.Values.Any(set => GoDuration.TryParse(set.Spec.StartupWait, out var wait) && wait > waited && SetObservation.Selects(set.Spec, node)
            && !new SetObservation(set, [node], SetImages.Of(set), watched).HasAll(node)) ? s_again : null;
    }
}
