namespace Peili.Crds.BuiltIn;

/// <summary>Why a container does not run.</summary>
internal sealed record ContainerWaiting
{
    public string? Reason { get; init; }

    public string? Message { get; init; }
}
