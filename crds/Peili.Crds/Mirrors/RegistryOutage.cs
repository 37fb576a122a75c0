using System.Text.Json.Serialization;
using Peili.Crds.Schema;
using Peili.Kubernetes.Serialization;

namespace Peili.Crds;

/// <summary>An upstream registry that is down for at least one node.</summary>
public sealed record RegistryOutage
{
    /// <summary>Registry as in image names, such as <c>docker.io</c>.</summary>
    [Length(260, Min = 1)]
    public required string Host { get; init => field = Bounded.Text(value, 260); }

    /// <summary>Number of nodes for which the registry is down. A node finds out when it pulls from the registry.</summary>
    [Range(0, int.MaxValue)]
    public int Nodes { get; init; }

    /// <summary>Time at which the first of these nodes found the registry down.</summary>
    [JsonConverter(typeof(TimeConverter))]
    public DateTimeOffset? Since { get; init; }

    /// <summary>Cause that most of these nodes report, in CamelCase, such as <c>RateLimited</c>.</summary>
    [Length(64)]
    public string Reason { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>Name of one node with this cause, and its error.</summary>
    [Length(1024)]
    public string Message { get; init => field = Bounded.Text(value, 1024); } = "";
}
