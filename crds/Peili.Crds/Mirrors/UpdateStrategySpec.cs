using System.Text.Json.Serialization;
using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Rolling update of the agents.</summary>
public sealed record UpdateStrategySpec
{
    private const string DefaultMaxUnavailable = "10%";

    /// <summary>
    /// Maximum number of nodes of a flavor without a running agent during an update: a number between 1 and 9999, or a percentage between 1% and 100%. Defaults to 10%.
    /// A change to the mode Inspect replaces all agents at once, unless upstreamFallback is false.
    /// </summary>
    [IntOrString]
    [Range(1, 9999)]
    [Length(8, Min = 1)]
    [Pattern(Patterns.IntOrPercent, Patterns.IntOrPercentMessage)]
    [JsonConverter(typeof(IntOrStringConverter))]
    public string MaxUnavailable { get; init => field = value ?? DefaultMaxUnavailable; } = DefaultMaxUnavailable;
}
