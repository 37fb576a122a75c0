using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Serving of the agent's image and the sandbox image to new nodes, which have no agent and no credentials yet.</summary>
public sealed record BootstrapSpec
{
    private const int DefaultPort = 29954;

    /// <summary>
    /// Address at which new nodes reach the agents, as a DNS name or IPv4 address with an optional port. It must work before kube-proxy
    /// and cluster DNS do, such as a TCP load balancer or a control plane node with an agent. Agents then run their image by
    /// digest. If unset, agents serve nothing to new nodes. At most 260 characters.
    /// </summary>
    [Length(260)]
    [Pattern("^$|" + Patterns.BootstrapAddress, Patterns.BootstrapAddressMessage)]
    public string Address { get; init => field = value ?? ""; } = "";

    /// <summary>TCP port at which agents serve new nodes, without authentication. Between 1024 and 65535. Defaults to 29954.</summary>
    [Range(1024, 65535)]
    public int Port { get; init => field = value is 0 ? DefaultPort : value; } = DefaultPort;

    /// <summary>
    /// Sandbox (pause) image of new nodes, with registry and digest. A node of the cluster must hold it. If unset, the operator takes
    /// the one that most nodes use. At most 512 characters.
    /// </summary>
    [Length(512)]
    [Pattern("^$|" + Patterns.PinnedImage, Patterns.PinnedImageMessage)]
    public string SandboxImage { get; init => field = value ?? ""; } = "";

    /// <summary>Maximum rate of an agent to all new nodes in bytes per second, such as <c>100M</c>. If unset, the rate is 50M.</summary>
    [Length(16)]
    [Pattern("^$|" + Patterns.PositiveRate, Patterns.PositiveRateMessage)]
    public string Rate { get; init => field = value ?? ""; } = "";
}
