using System.Text.Json.Serialization;
using Peili.Crds.Schema;
using Peili.Kubernetes.Serialization;

namespace Peili.Crds;

/// <summary>State of a node's agent.</summary>
public sealed record AgentStatus
{
    /// <summary>Version of the agent, such as <c>0.2.0</c>. Empty if unknown.</summary>
    [Length(64)]
    public string Version { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>Whether the agent serves requests.</summary>
    public bool Ready { get; init; }

    /// <summary>Time of the last change of ready.</summary>
    [JsonConverter(typeof(TimeConverter))]
    public DateTimeOffset? Since { get; init; }

    /// <summary>Address at which other agents reach this one, such as <c>10.0.0.5:29951</c>.</summary>
    [Length(64)]
    public string Address { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>
    /// How containerd authenticates to the agent. With header, it sends a secret that only containerd can read. With none, it needs
    /// no secret, because a hosts file of the platform names the agent; see checksCgroup.
    /// </summary>
    public RegistryAuthentication? RegistryAuth { get; init; }

    /// <summary>
    /// With registryAuth none: true if the agent refuses clients without the secret unless they are in containerd's cgroup. If false,
    /// every process on the node can use the agent. Unset until the first request without the secret, and for agents of 0.9.0.
    /// </summary>
    public bool? ChecksCgroup { get; init; }
}
