using System.Text.Json.Serialization;
using Peili.Crds.Schema;
using Peili.Kubernetes.Serialization;

namespace Peili.Crds;

/// <summary>State of an upstream registry as a node sees it.</summary>
public sealed record UpstreamStatus
{
    /// <summary>Registry as in image names, such as <c>docker.io</c>.</summary>
    [Length(260, Min = 1)]
    public required string Host { get; init => field = Bounded.Text(value, 260); }

    /// <summary>State of the registry. Up: it responds. Down: it fails, or limits the rate of pulls.</summary>
    public UpstreamState State { get; init; }

    /// <summary>Time of the last change of state.</summary>
    [JsonConverter(typeof(TimeConverter))]
    public DateTimeOffset? Since { get; init; }

    /// <summary>Cause of the outage in CamelCase, such as <c>RateLimited</c>. Empty if the registry is up.</summary>
    [Length(64)]
    public string Reason { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>Error of the failed request. Empty if the registry is up.</summary>
    [Length(512)]
    public string Message { get; init => field = Bounded.Text(value, 512); } = "";
}
