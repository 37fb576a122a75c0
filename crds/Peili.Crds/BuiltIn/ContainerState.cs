namespace Peili.Crds.BuiltIn;

/// <summary>What a container is doing, as far as it counts here.</summary>
internal sealed record ContainerState
{
    public ContainerWaiting? Waiting { get; init; }

    public ContainerRunning? Running { get; init; }

    public ContainerTerminated? Terminated { get; init; }
}
