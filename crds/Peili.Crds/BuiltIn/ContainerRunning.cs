namespace Peili.Operator.Resources;

/// <summary>A container that runs.</summary>
internal sealed record ContainerRunning
{
    public DateTimeOffset? StartedAt { get; init; }
}
