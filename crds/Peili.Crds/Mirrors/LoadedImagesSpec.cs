using Peili.Crds.Schema;
using Peili.Shared;

namespace Peili.Crds;

/// <summary>Limits of the images that kubectl peili load stores on the nodes.</summary>
public sealed record LoadedImagesSpec
{
    /// <summary>The highest number of prefixes.</summary>
    public const int MaxPrefixes = 1000;

    private const string DefaultMaxSize = "20Gi";
    private const string DefaultDrainTimeout = "30m";

    private static readonly IReadOnlyList<string> s_defaultPrefixes = [LoadedImageNames.DefaultDomain];

    /// <summary>
    /// Registries and repositories whose names may be loaded, such as registry.example/team. Whoever may write LoadedImages can replace
    /// these images on every node. An empty list allows none. An image that all RegistryMirrors have allowed stays until it is unloaded.
    /// Defaults to local.peili.invalid. At most 1000.
    /// </summary>
    [Items(MaxPrefixes)]
    [Length(255)]
    [Pattern(Patterns.Repository, Patterns.RepositoryMessage)]
    public IReadOnlyList<string> Prefixes { get; init => field = value ?? s_defaultPrefixes; } = s_defaultPrefixes;

    /// <summary>
    /// Maximum size of all loaded images together, which each load is checked against. Each distinct blob counts once, whatever its
    /// images and copies. Defaults to 20Gi.
    /// </summary>
    [Length(32)]
    [Pattern(Patterns.Quantity, Patterns.QuantityMessage)]
    public string MaxSize { get; init => field = value ?? DefaultMaxSize; } = DefaultMaxSize;

    /// <summary>
    /// Maximum time that a drain, or the release of a node that leaves all pools, waits while the node has the last copy of a loaded
    /// image. 0s turns the wait off, and removes its pods and PodDisruptionBudgets. Otherwise a duration between 30s and 24h. Defaults
    /// to 30m.
    /// </summary>
    [Length(16, Min = 1)]
    [Pattern(Patterns.Duration, Patterns.DurationMessage)]
    [Rule(
        "!self.matches(r'" + Patterns.Duration + "') || duration(self) == duration('0s')"
        + " || (duration(self) >= duration('30s') && duration(self) <= duration('24h'))",
        Messages.DrainTimeoutRange)]
    public string DrainTimeout { get; init => field = value ?? DefaultDrainTimeout; } = DefaultDrainTimeout;

    /// <summary>Returns <see cref="MaxSize"/> in bytes; 0 if it is invalid.</summary>
    public decimal ParseMaxSize() => Quantity.TryParse(MaxSize, out var bytes) ? bytes : 0;

    /// <summary>Returns <see cref="DrainTimeout"/>; zero if it is invalid.</summary>
    public TimeSpan ParseDrainTimeout() => GoDuration.TryParse(DrainTimeout, out var timeout) ? timeout : TimeSpan.Zero;
}
