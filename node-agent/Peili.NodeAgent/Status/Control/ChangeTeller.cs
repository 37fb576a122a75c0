using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Status.Control;

/// <summary>Has the members hear when the status of this node changes, so that the operator need not ask every node all the time.</summary>
internal sealed class ChangeTeller(
    NodeStatus status,
    IEnumerable<IStatusSource> features,
    RegistryHealth health,
    RefusedPulls refused,
    ClusterOverlay overlay,
    TimeProvider time)
{
    /// <summary>A status that flutters is told of this often at most.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>Compares until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var node = await overlay.WaitForStartAsync(cancellationToken);
        var told = status.ReadEssentials();
        var outages = new OutageDamper(time);
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            var now = status.ReadEssentials();
            var hasOtherDetails = false;
            foreach (var feature in features)
            {
                hasOtherDetails |= feature.TryAnnounce();
            }

            var hasOtherOutages = outages.TryAnnounce(health.Snapshot(), refused.ListCurrentImages(), () => node.GetMembers().Count);
            if (hasOtherOutages || hasOtherDetails || !now.Equals(told))
            {
                told = now;
                node.TellOfChange();
            }
        }
    }
}
