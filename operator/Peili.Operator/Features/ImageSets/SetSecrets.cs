using Peili.Crds;

namespace Peili.Operator.Features.ImageSets;

/// <summary>The pull secrets of an ImageSet. A registry's permission holds only while the set has the Secrets that got it.</summary>
internal sealed class SetSecrets
{
    /// <param name="set">The ImageSet.</param>
    /// <param name="versionOf">Returns a hash of a Secret's content; null if it does not exist.</param>
    public SetSecrets(ImageSet set, Func<string, string?> versionOf)
    {
        string[] named = [.. set.Spec.ImagePullSecrets.Select(secret => secret.Name)];
        Versions = named.Distinct(StringComparer.Ordinal).ToDictionary(name => name, versionOf, StringComparer.Ordinal);
        var used = set.Status?.PullSecrets ?? [];
        Missing = [.. named.Where(name => Versions[name] is null)];
        WasAnyRemoved = used.Except(named, StringComparer.Ordinal).Any();
        Lost = WasAnyRemoved ? [] : [.. used.Intersect(Missing, StringComparer.Ordinal)];
        Used = [.. named.Except(Missing.Except(Lost, StringComparer.Ordinal), StringComparer.Ordinal)];
        Version = string.Join(' ', Versions.Values);
    }

    /// <summary>The Secrets of the spec that do not exist. kubelet pulls without them, and says nothing.</summary>
    public IReadOnlyList<string> Missing { get; }

    /// <summary>Those of them that the set has pulled with. They only suspend permissions: they may be about to return.</summary>
    public IReadOnlyList<string> Lost { get; }

    /// <summary>Whether a Secret that the set has pulled with has left the spec. That ends all permissions.</summary>
    public bool WasAnyRemoved { get; }

    /// <summary>The value for <see cref="ImageSetStatus.PullSecrets"/>.</summary>
    public IReadOnlyList<string> Used { get; }

    /// <summary>The content hash of each Secret of the spec; null for a missing one.</summary>
    public IReadOnlyDictionary<string, string?> Versions { get; }

    /// <summary>Changes whenever one of the Secrets does.</summary>
    public string Version { get; }
}
