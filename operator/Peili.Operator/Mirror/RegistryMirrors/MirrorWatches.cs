using Peili.Crds.BuiltIn;
using Peili.Hosting;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>The changes that wake <see cref="MirrorController"/>.</summary>
internal sealed class MirrorWatches(
    ControllerQueue<MirrorController> queue,
    MirrorController controller,
    ControllerRunner runner,
    ClusterCache cache,
    AgentReports reports,
    Refusals refusals,
    ReconcileFailures failures,
    FailureTable jobs) : IControllerWatches
{
    public void Subscribe()
    {
        cache.Mirrors.Subscribe(Enqueue);
        cache.Mirrors.SubscribeToSpecs(EnqueueAll);
        cache.Nodes.Subscribe(_ => EnqueueAll());
        cache.Statuses.Subscribe(_ => EnqueueAll());
        cache.DaemonSets.Subscribe(_ => EnqueueAll());
        cache.Pods.Subscribe(_ => EnqueueAll());
        cache.SubscribeToInstallationObjects(EnqueueAll);
        reports.OutagesChanged += EnqueueAll;
        reports.BootstrapChanged += EnqueueAll;
        refusals.Changed += EnqueueAll;
        failures.Changed += EnqueueAll;
        jobs.Changed += EnqueueAll;

        void EnqueueAll()
        {
            // A DaemonSet outlives a RegistryMirror whose finalizer was removed by hand.
            var owners = cache.DaemonSets.Items.Values.Select(set => set.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel));
            foreach (var name in cache.Mirrors.Items.Keys.Select(key => key.Name).Concat(owners.OfType<string>()))
            {
                queue.AddSoon(name);
            }
        }
    }

    public Task RunAsync(CancellationToken cancellationToken) =>
        runner.RunAsync(queue, controller, cache.Mirrors, name => new(MirrorController.SubjectOf(name), name), cancellationToken);

    /// <summary>A new spec is applied at once. The echo of a status waits, or each write would start the next while nodes join.</summary>
    private void Enqueue(NamespacedName key)
    {
        if (cache.Mirrors.Items.GetValueOrDefault(key) is { Status: { } status } mirror
            && status.ObservedGeneration == mirror.Metadata.Generation)
        {
            queue.AddSoon(key.Name);
        }
        else
        {
            queue.Add(key.Name);
        }
    }
}
