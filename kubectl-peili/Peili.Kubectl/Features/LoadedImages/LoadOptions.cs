namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>What the user has asked of <c>load</c>, whatever the source of the images.</summary>
/// <param name="Command">The user's command without <c>--as</c>, for remedies; null for pushes.</param>
/// <param name="Kubectl">kubectl with the user's options for the cluster, for remedies.</param>
internal sealed record LoadOptions(string? Command, string Kubectl)
{
    /// <summary>A name for the only image, or a prefix with a final slash; null to keep the names.</summary>
    public string? NewName { get; init; }

    /// <summary>Null keeps the number of copies of a name, or takes the default.</summary>
    public int? Copies { get; init; }

    /// <summary>The longest wait for the copies.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>True if missing prefixes are added to the RegistryMirrors.</summary>
    public bool AllowsNames { get; init; }
}
