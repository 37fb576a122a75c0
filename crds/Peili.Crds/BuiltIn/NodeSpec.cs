using System.Text.Json.Serialization;

namespace Peili.Crds.BuiltIn;

/// <summary>What of a node's spec counts here.</summary>
internal sealed record NodeSpec
{
    // The API writes ID where camel case would be Id.
    [JsonPropertyName("providerID")]
    public string? ProviderId { get; init; }

    public IReadOnlyList<Taint>? Taints { get; init; }

    /// <summary>Whether it is cordoned.</summary>
    public bool? Unschedulable { get; init; }
}
