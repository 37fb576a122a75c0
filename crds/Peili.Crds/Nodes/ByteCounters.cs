using System.Text.Json.Serialization;
using Peili.Crds.Schema;
using Peili.Kubernetes.Serialization;

namespace Peili.Crds;

/// <summary>Bytes since the agent started, rounded, as strings of digits.</summary>
public sealed record ByteCounters
{
    private const JsonNumberHandling AsString = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.WriteAsString;

    /// <summary>Start of the agent. Unset for agents of 0.9.0.</summary>
    [JsonConverter(typeof(TimeConverter))]
    public DateTimeOffset? Since { get; init; }

    /// <summary>Bytes that containerd received from other nodes.</summary>
    [Length(20)]
    [Pattern(Patterns.DecimalNumber, Patterns.DecimalNumberMessage)]
    [JsonNumberHandling(AsString)]
    public long FromPeers { get; init; }

    /// <summary>Bytes of fromPeers that came from nodes that were still downloading.</summary>
    [Length(20)]
    [Pattern(Patterns.DecimalNumber, Patterns.DecimalNumberMessage)]
    [JsonNumberHandling(AsString)]
    public long FromRelay { get; init; }

    /// <summary>Bytes that this node sent to other nodes.</summary>
    [Length(20)]
    [Pattern(Patterns.DecimalNumber, Patterns.DecimalNumberMessage)]
    [JsonNumberHandling(AsString)]
    public long ToPeers { get; init; }

    /// <summary>Bytes that containerd received from this node's own content store.</summary>
    [Length(20)]
    [Pattern(Patterns.DecimalNumber, Patterns.DecimalNumberMessage)]
    [JsonNumberHandling(AsString)]
    public long FromLocal { get; init; }

    /// <summary>Bytes that containerd pulled from upstream or another mirror.</summary>
    [Length(20)]
    [Pattern(Patterns.DecimalNumber, Patterns.DecimalNumberMessage)]
    [JsonNumberHandling(AsString)]
    public long? FromUpstream { get; init; }
}
