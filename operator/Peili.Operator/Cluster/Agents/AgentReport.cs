using System.Net;
using Peili.AgentApi;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster.Agents;

/// <summary>What is known of the agent of one node.</summary>
internal sealed record AgentReport
{
    /// <summary>What it answered last; null before it ever did.</summary>
    public StatusReply? Reply { get; init; }

    /// <summary>The watched images that its node had when it answered the last query. They are no longer in the reply.</summary>
    public ListedImage[] Images { get; init; } = [];

    /// <summary>All images of its node, as last reported. Null if the agent reports none, or was not asked for them.</summary>
    public NodeInventory? Inventory { get; init; }

    /// <summary>True if the last query asked for the inventory.</summary>
    public bool WasAskedForInventory { get; init; }

    /// <summary>Orders the queries by their start, whatever the clock does.</summary>
    public long Sequence { get; init; }

    /// <summary>Where it was asked last. The report says nothing about who answers at a new address of the Node.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The labels of the agent that was asked. After a move, they differ from the node's until that agent has ended.</summary>
    public AgentLabels Labels { get; init; }

    /// <summary>When it was asked last.</summary>
    public DateTimeOffset AskedAt { get; init; }

    /// <summary>Its epoch and status version when it was asked, as the member table had them; 0 where it had not.</summary>
    public (ulong Epoch, uint StatusVersion) Version { get; init; }

    /// <summary>Since when it does not answer; null when it does.</summary>
    public DateTimeOffset? UnreachableSince { get; init; }

    /// <summary>Why it does not answer.</summary>
    public string Error { get; init; } = "";

    /// <summary>Since when it does not answer although its peers take it for alive; null if either is not so.</summary>
    public DateTimeOffset? DisputedSince { get; init; }

    /// <summary>True if the failed call got no connection, and its peers have had the time to notice a death, but have not.</summary>
    public bool MayBeFirewalled { get; init; }

    /// <summary>True if its peers took it for alive or suspect when it was asked.</summary>
    public bool WasLive { get; init; }

    /// <summary>Whether it answered when it was asked last.</summary>
    public bool IsReachable => Reply is not null && UnreachableSince is null;

    /// <summary>True if it answered that it serves pulls.</summary>
    public bool IsReady => IsReachable && Reply!.NotReady.Length == 0;

    /// <summary>True if it answered that another agent responds to it.</summary>
    public bool HasPeer => IsReachable && Reply!.Overlay is { Alive: > 1, AwaitsPeer: false };

    /// <summary>True if it answered that it knows no other living agent.</summary>
    public bool IsIsolated => IsReachable && Reply!.Overlay is not { Alive: > 1 };

    /// <summary>True if it answered that no datagram reaches some of its peers.</summary>
    public bool LacksPeers => IsReachable && Reply!.Overlay is { UdpBlocked.Count: > 0 };

    /// <summary>
    /// The registries that are down for the node. The last answer of an unreachable agent is outdated and does not count.
    /// </summary>
    public IEnumerable<UpstreamRegistry> Outages => IsReachable ? Reply!.Upstreams.Where(registry => registry.Down) : [];

    /// <summary>Returns true if the answer came from an agent with other settings than the node's labels ask for.</summary>
    public bool IsFromFormerAgent(Node node) => IsReachable && Labels != AgentLabels.Of(node.Metadata);
}
