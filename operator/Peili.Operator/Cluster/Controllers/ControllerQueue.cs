using Peili.Kubernetes.Queues;

namespace Peili.Operator.Cluster.Controllers;

/// <summary>The names of the objects that one controller has to reconcile.</summary>
/// <param name="name">The label <c>controller</c> of its metrics.</param>
/// <param name="workers">The number of concurrent reconciles.</param>
/// <param name="cache">The number of its nodes sets the delay of <see cref="AddSoon"/>.</param>
/// <param name="time">The clock of delays.</param>
internal abstract class ControllerQueue(string name, int workers, ClusterCache cache, TimeProvider time) : IDisposable
{
    /// <summary>The item that runs <see cref="ISharedReconciler.ReconcileSharedAsync"/>. No object can have this name.</summary>
    public const string SharedKey = "(shared)";

    public string Name => name;

    public int Workers => workers;

    public WorkQueue<string> Items { get; } = new(time);

    /// <summary>300 ms, and 2 s with 5,000 nodes.</summary>
    private TimeSpan BatchDelay => TimeSpan.FromMilliseconds(Math.Max(300, cache.Nodes.Items.Count * 0.4));

    public void Add(string key) => Items.Add(key);

    public void AddAllNodes()
    {
        foreach (var node in cache.Nodes.Items.Keys)
        {
            Add(node.Name);
        }
    }

    /// <summary>Adds an item after a short delay, so that a burst of changes causes one reconcile that reads all nodes.</summary>
    public void AddSoon(string key) => Items.AddAfter(key, BatchDelay);

    public void AddAfter(string key, TimeSpan delay) => Items.AddAfter(key, delay);

    /// <summary>Adds the shared item once its view is complete. An empty list raises no event, and a CRD may be missing.</summary>
    public async Task AddSharedAfterAsync(Task synced, CancellationToken cancellationToken)
    {
        await synced.WaitAsync(cancellationToken);
        Add(SharedKey);
    }

    public void Dispose() => Items.Dispose();
}
