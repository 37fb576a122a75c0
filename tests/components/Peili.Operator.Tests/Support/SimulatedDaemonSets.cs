using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Support;

/// <summary>A stand-in for the DaemonSet controller. It writes the status of the agents' DaemonSets, and creates no pods.</summary>
internal sealed class SimulatedDaemonSets(ApiClient client)
{
    private int _rounds;

    /// <summary>False while it writes nothing.</summary>
    public bool RollsOut { get; set; } = true;

    /// <summary>False to report that its pods are refused.</summary>
    public bool CreatesPods { get; set; } = true;

    /// <summary>Stops it, and waits for the round that is under way.</summary>
    public async Task HoldAsync()
    {
        RollsOut = false;
        var rounds = Volatile.Read(ref _rounds);
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _rounds) >= rounds + 2, "the stand-in rests");
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await (RollsOut ? RollOutAsync(cancellationToken) : Task.CompletedTask);
            }
            catch (ApiException)
            {
                // An object was deleted meanwhile. The next round sees that.
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }

            Interlocked.Increment(ref _rounds);
            await Task.Delay(400, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RollOutAsync(CancellationToken cancellationToken)
    {
        var sets = await client.ListAsync(Kinds.DaemonSet, new ListOptions { Namespace = SharedControlPlane.Namespace }, cancellationToken);
        foreach (var set in sets.Items)
        {
            var labels = set.Metadata.Labels!;
            var selector = $"{Node.MirrorLabel}={labels[Node.MirrorLabel]},{Node.FlavorLabel}={labels[Node.FlavorLabel]}";
            var count = (await client.ListAsync(Kinds.Node, new ListOptions { LabelSelector = selector }, cancellationToken)).Items.Count;
            var created = CreatesPods ? count : 0;
            if (set.Status?.ObservedGeneration != set.Metadata.Generation || set.Status?.DesiredNumberScheduled != count
                || set.Status?.CurrentNumberScheduled != created)
            {
                var status = new JsonObject
                {
                    ["observedGeneration"] = set.Metadata.Generation,
                    ["desiredNumberScheduled"] = count,
                    ["updatedNumberScheduled"] = created,
                    ["numberAvailable"] = created,
                    ["numberReady"] = created,
                    ["currentNumberScheduled"] = created,
                    ["numberMisscheduled"] = 0,
                };
                var patch = Patch.Merge(new JsonObject { ["status"] = status });
                await client.PatchAsync(Kinds.DaemonSet, set.Key, patch, cancellationToken, "status");
            }
        }
    }
}
