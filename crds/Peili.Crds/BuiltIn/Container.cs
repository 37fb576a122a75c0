namespace Peili.Crds.BuiltIn;

/// <summary>A container of a pod or of a pod template.</summary>
internal sealed record Container
{
    public string? Name { get; init; }

    public string? Image { get; init; }

    public string? ImagePullPolicy { get; init; }

    /// <summary>The operator's cache keeps only those that it reads.</summary>
    public IReadOnlyList<string>? Args { get; init; }

    /// <summary>The operator's cache keeps only those that it reads.</summary>
    public IReadOnlyList<ContainerVariable>? Env { get; init; }
}
