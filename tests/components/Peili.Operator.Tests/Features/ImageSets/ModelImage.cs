namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>An index in the registry.</summary>
internal sealed record ModelImage(int Version, IReadOnlyList<string> Architectures)
{
    public string Digest { get; } = $"sha256:{Version:x64}";
}
