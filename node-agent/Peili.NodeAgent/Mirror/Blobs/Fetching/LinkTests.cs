using System.Text;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Finds out whether a parent's link holds a pull back, by sending the same bytes to another node and to the parent. A trial at the
/// registry would tell that too, but containerd would finish that download, and a thin uplink would pay for a second copy.
/// One test of a parent runs at a time, and its result goes to <see cref="SlowParents"/>. Thread-safe.
/// </summary>
internal sealed partial class LinkTests(
    AgentOptions options, PeerClient client, IOverlayHost overlay, IPeerLocator locator, SlowParents slow, TimeProvider time,
    ILogger<LinkTests> logger)
{
    /// <summary>A test sends the bytes that the pull gets in this time.</summary>
    private const double TestSeconds = 0.5;

    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;
    private long _startedAt;
    private int _attempts;
    private Task<bool?>? _ownTest;
    private long _ownTestAt;

    /// <summary>
    /// Returns true if this node cannot send much faster than a rate, to a node other than the parent; false if there is no such node.
    /// A result counts for one attempt of a pull, whose blobs ask at about the same time.
    /// </summary>
    public async Task<bool> IsOwnLinkFullAsync(Peer parent, double rate)
    {
        Task<bool?> test;
        lock (_lock)
        {
            if (_ownTest is null || time.GetElapsedTime(_ownTestAt) > TransferTiming.Attempt)
            {
                _ownTestAt = time.GetTimestamp();
                _ownTest = HasRoomAsync(ChooseOther(parent, attempt: 0), rate);
            }

            test = _ownTest;
        }

        return await test == false;
    }

    /// <summary>Begins a test if one is due. The task ends with the test that is running.</summary>
    /// <param name="pull">The slow pull.</param>
    /// <param name="parent">The node that it waits for.</param>
    /// <param name="rate">The bytes a second that come through the parent.</param>
    /// <param name="hasBacklog">True if the parent has bytes that it has not delivered. Then it sends at no more than that rate.</param>
    public Task RunAsync(Pull pull, Peer parent, double rate, bool hasBacklog)
    {
        lock (_lock)
        {
            var sinceLast = time.GetElapsedTime(_startedAt);
            if (sinceLast > pull.Elapsed)
            {
                _attempts = 0;
            }

            // The other node may have been busy, so a test is repeated, less and less often.
            var pauseSeconds = Math.Min(Math.Pow(4, _attempts - 1), TransferTiming.Retries.TotalSeconds);
            if (_running.IsCompleted && sinceLast.TotalSeconds >= pauseSeconds)
            {
                _startedAt = time.GetTimestamp();
                _running = TestAsync(pull, parent, Math.Max(rate, FetchPolicy.MinMeasurableRate), hasBacklog, _attempts++);
            }

            return _running;
        }
    }

    private static byte[] CreateBody(double rate) => new byte[(int)Math.Clamp(rate * TestSeconds, 1, LinkTestEndpoint.MaxLength)];

    private async Task TestAsync(Pull pull, Peer parent, double rate, bool hasBacklog, int attempt)
    {
        // A node whose own link is full blames nobody.
        if (ChooseOther(parent, attempt) is not { } other || await HasRoomAsync(other, rate) != true)
        {
            return;
        }

        if (hasBacklog)
        {
            // This node may be one that sends fast and receives slowly. Only a gain shows that it is not.
            slow.Suspect(parent, leftBy: pull);
        }
        else if (await ReceivesAsync(parent, CreateBody(rate), rate) == false)
        {
            LogPoor(parent, other);
            slow.Confirm(parent, leftBy: pull);
        }
    }

    /// <summary>Returns whether this node sends to another much faster than a rate; null if that cannot be tested.</summary>
    private async Task<bool?> HasRoomAsync(Peer? other, double rate)
    {
        // The handshake could take most of the test's time.
        if (other is not { } peer || !await ConnectAsync(peer))
        {
            return null;
        }

        return await ReceivesAsync(peer, CreateBody(rate), FetchPolicy.MinGain * rate);
    }

    /// <summary>Leaves a connection to a node in the pool. Returns false if the node takes no test.</summary>
    private async Task<bool> ConnectAsync(Peer peer)
    {
        var timeout = FetchPolicy.WithRoundTrips(TransferTiming.Heartbeat, locator.RoundTripOf(peer).Smoothed);
        using var deadline = new CancellationTokenSource(timeout, time);
        return await client.PostAsync(peer.Address, LinkTestEndpoint.Path, new byte[1], maxReply: 0, deadline.Token) is not null;
    }

    /// <summary>Returns whether a node receives the body at a rate; null if it refuses it, as agents before 0.6.0 do.</summary>
    private async Task<bool?> ReceivesAsync(Peer peer, byte[] body, double rate)
    {
        var timeout = FetchPolicy.WithRoundTrips(TimeSpan.FromSeconds(body.Length / rate), locator.RoundTripOf(peer).Smoothed);
        using var deadline = new CancellationTokenSource(timeout, time);
        if (await client.PostAsync(peer.Address, LinkTestEndpoint.Path, body, maxReply: 0, deadline.Token) is not null)
        {
            return true;
        }

        return deadline.IsCancellationRequested ? false : null;
    }

    /// <summary>Nodes of the parent's zone come first, so that a thin link between zones is not taken for the parent's.</summary>
    private Peer? ChooseOther(Peer parent, int attempt)
    {
        var members = overlay.Node?.GetMembers() ?? [];
        var zone = members.FirstOrDefault(member => member.Name == parent.Name)?.Zone;
        var others = members.Where(member => member is { State: MemberState.Alive, Avoided: false })
            .Where(member => member.Name != parent.Name && member.Name != options.NodeName);

        // Nodes that test at the same time choose differently, and each takes two in turn.
        var ordered = others.OrderBy(member => member.Zone != zone)
            .ThenBy(member => Digest.Compute(Encoding.UTF8.GetBytes($"{options.NodeName} {member.Name}")).Hex, StringComparer.Ordinal);
        var chosen = ordered.Take(1 + (attempt % 2)).LastOrDefault();
        return chosen is null ? null : new Peer(chosen.Name, chosen.Address.ToEndPoint());
    }

    [LoggerMessage(EventId = 436, Level = LogLevel.Warning, Message =
        "Peer {Peer} has a much slower link than {Other}. Not waiting for its downloads for 1 min. Check its network")]
    private partial void LogPoor(Peer peer, Peer other);
}
