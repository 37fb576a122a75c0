namespace Peili.Crds.BuiltIn;

/// <summary>A container that runs.</summary>
internal sealed record ContainerRunning
{
    public DateTimeOffset? StartedAt { get; init; }
}
