namespace Peili.Crds.BuiltIn;

/// <summary>How far a DaemonSet is.</summary>
internal sealed record DaemonSetStatus
{
    public long? ObservedGeneration { get; init; }

    public int DesiredNumberScheduled { get; init; }

    /// <summary>How many nodes that should have a pod have one, of whatever revision.</summary>
    public int CurrentNumberScheduled { get; init; }

    public int UpdatedNumberScheduled { get; init; }

    public int NumberAvailable { get; init; }

    public int NumberReady { get; init; }
}
