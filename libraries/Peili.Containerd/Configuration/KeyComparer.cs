namespace Peili.Containerd.Configuration;

/// <summary>Compares a key with a setting's name as a release does: containerd 2 ignores the case of keys, containerd 1 takes a name in capitals too.</summary>
/// <param name="release">The release.</param>
internal sealed class KeyComparer(ReleaseNumber release) : IEqualityComparer<string>
{
    /// <inheritdoc/>
    public bool Equals(string? x, string? y) => x is null || y is null ? x == y : NameOf(x) == NameOf(y);

    /// <inheritdoc/>
    public int GetHashCode(string obj) => NameOf(obj).GetHashCode(StringComparison.Ordinal);

    private string NameOf(string key) =>
        release.IgnoresKeyCase || key.AsSpan().IndexOfAnyInRange('a', 'z') < 0 ? key.ToLowerInvariant() : key;
}
