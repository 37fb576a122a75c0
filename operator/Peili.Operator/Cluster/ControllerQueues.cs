namespace Peili.Operator.Cluster;

/// <summary>The queues of the seven controllers.</summary>
internal sealed class ControllerQueues(ClusterCache cache, TimeProvider time) : IDisposable
{
    public ControllerQueue Installation { get; } = new("installation", workers: 1, cache, time);

    public ControllerQueue Mirrors { get; } = new("mirror", workers: 1, cache, time);

    public ControllerQueue Nodes { get; } = new("node", workers: 16, cache, time);

    /// <summary>Each copy passes through the API server twice, so few run at once.</summary>
    public ControllerQueue Delivery { get; } = new("delivery", workers: 8, cache, time);

    public ControllerQueue ImageSets { get; } = new("imageset", workers: 1, cache, time);

    public ControllerQueue LoadedImages { get; } = new("loadedimage", workers: 1, cache, time);

    public ControllerQueue Drains { get; } = new("drain", workers: 1, cache, time);

    public IReadOnlyList<ControllerQueue> All => [Installation, Mirrors, Nodes, Delivery, ImageSets, LoadedImages, Drains];

    public void Dispose()
    {
        foreach (var queue in All)
        {
            queue.Dispose();
        }
    }
}
