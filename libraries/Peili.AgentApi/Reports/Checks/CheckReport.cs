using System.Text.Json.Serialization;
using Peili.Flavors;

namespace Peili.AgentApi.Reports.Checks;

/// <summary>What <c>peili-agent check</c> found.</summary>
internal sealed record CheckReport
{
    /// <summary>The flavor's name.</summary>
    public required string Flavor { get; init; }

    /// <summary>The flavor's name for people.</summary>
    public required string FlavorTitle { get; init; }

    /// <summary>containerd's version; null when nobody knows.</summary>
    public required string? ContainerdVersion { get; init; }

    /// <summary>What all of it comes to.</summary>
    public required FlavorVerdict Verdict { get; init; }

    /// <summary>containerd's socket.</summary>
    public required string Socket { get; init; }

    /// <summary>The configuration files that count, in the order in which they are read.</summary>
    public required IReadOnlyList<string> ConfigFiles { get; init; }

    /// <summary>The folders that containerd reads hosts.toml files from, as its configuration has them.</summary>
    public required string ConfigPath { get; init; }

    /// <summary>The sandbox image of containerd's configuration; null if that cannot be read.</summary>
    [JsonIgnore]
    public string? SandboxImage { get; init; }

    /// <summary>True if containerd's configuration sets <c>image_pull_with_sync_fs</c>.</summary>
    [JsonIgnore]
    public bool SyncsPulls { get; init; }

    /// <summary>The hosts for which containerd's configuration has an account; null if that cannot be read.</summary>
    [JsonIgnore]
    public IReadOnlyList<string>? AccountHosts { get; init; }

    /// <summary>The headers that containerd's configuration adds to its requests.</summary>
    [JsonIgnore]
    public IReadOnlyList<KeyValuePair<string, string>>? RegistryHeaders { get; init; }

    /// <summary>What was found, in the order of the node's <see cref="NodePlan"/>.</summary>
    public required IReadOnlyList<NodeFinding> Findings { get; init; }
}
