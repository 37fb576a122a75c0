namespace Peili.Crds.BuiltIn;

/// <summary>A container of a pod.</summary>
internal sealed record ContainerStatus
{
    public string Name { get; init; } = "";

    /// <summary>The image with its digest, once the container was created.</summary>
    public string? ImageID { get; init; }

    public bool Ready { get; init; }

    public int RestartCount { get; init; }

    public ContainerState? State { get; init; }

    public ContainerState? LastState { get; init; }
}
