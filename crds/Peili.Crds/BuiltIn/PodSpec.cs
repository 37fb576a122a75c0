namespace Peili.Crds.BuiltIn;

/// <summary>What of a pod's spec counts here.</summary>
internal sealed record PodSpec
{
    public string? NodeName { get; init; }

    public Affinity? Affinity { get; init; }

    public long? ActiveDeadlineSeconds { get; init; }

    public IReadOnlyList<Container>? Containers { get; init; }

    public IReadOnlyList<LocalObjectReference>? ImagePullSecrets { get; init; }
}
