namespace Peili.Operator.Cluster.Controllers;

/// <summary>The queue of one controller. The type argument lets a service ask for that queue.</summary>
internal sealed class ControllerQueue<TController>(string name, int workers, ClusterCache cache, TimeProvider time)
    : ControllerQueue(name, workers, cache, time);
