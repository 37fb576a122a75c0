using System.Net;

namespace Peili.Pulls.Tests.Outages.Registries;

/// <summary>A request that one of a registry's hosts received.</summary>
public sealed record SeenRequest(IPAddress Client, string Method, string Host, string Path, IReadOnlyDictionary<string, string> Headers)
{
    /// <summary>The status of the answer. 0 or 444 without an answer.</summary>
    public int Status { get; set; }

    public bool IsFromContainerd => Headers.GetValueOrDefault("User-Agent", "") is var agent
        && agent.StartsWith("containerd/", StringComparison.Ordinal) && !agent.Contains("peili-agent/", StringComparison.Ordinal);

    public bool IsForManifest => Path.Contains("/manifests/", StringComparison.Ordinal);

    /// <summary>The tag or digest at the end of the path.</summary>
    public string Reference => Path[(Path.LastIndexOf('/') + 1)..];

    public override string ToString() =>
        $"{(IsFromContainerd ? "containerd" : "agent")}: {Method} {Host}{Path} {Status}";
}
