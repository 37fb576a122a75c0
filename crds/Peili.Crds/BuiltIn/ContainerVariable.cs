namespace Peili.Crds.BuiltIn;

/// <summary>An environment variable of a container. Its value is not read, because it may be a secret.</summary>
internal sealed record ContainerVariable
{
    public string? Name { get; init; }

    public EnvVarSource? ValueFrom { get; init; }
}
