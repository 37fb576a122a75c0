using System.Buffers.Binary;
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

    /// <summary>Bytes a second. A test for a lower rate would be so small that even a poor link passes it in one burst.</summary>
    private const double MinTestRate = 0.5e6;

    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;
    private long _startedAt;
    private int _attempts;
    private Task<Result?>? _ownTest;
    private long _ownTestAt;
    private double _ownTestRate;

    /// <summary>
    /// Returns true if this node cannot send much faster than a rate, to a node other than the parent; false if there is no such node.
    /// A result counts for one attempt of a pull, whose blobs ask at about the same time and for about the same rate.
    /// </summary>
    public async Task<bool> IsOwnLinkFullAsync(Peer parent, double rate)
    {
        Task<Result?> test;
        lock (_lock)
        {
            var isSimilar = Math.Max(rate, _ownTestRate) < FetchPolicy.MinGain * Math.Min(rate, _ownTestRate);
            if (_ownTest is null || !isSimilar || time.GetElapsedTime(_ownTestAt) > TransferTiming.Attempt)
            {
                _ownTestRate = rate;
                _ownTestAt = time.GetTimestamp();
                _ownTest = TestOwnLinkAsync(ChooseOther(parent, attempt: 0), rate);
            }

            test = _ownTest;
        }

        return await test is { HasPassed: false };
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
                _running = TestAsync(pull, parent, Math.Max(rate, MinTestRate), hasBacklog, _attempts++);
            }

            return _running;
        }
    }

    private async Task TestAsync(Pull pull, Peer parent, double rate, bool hasBacklog, int attempt)
    {
        // A node whose own link is full blames nobody.
        if (ChooseOther(parent, attempt) is not { } other || await TestOwnLinkAsync(other, rate) is not { HasPassed: true } own)
        {
            return;
        }

        if (hasBacklog)
        {
            // This node may be one that sends fast and receives slowly. Only a gain shows that it is not.
            slow.Suspect(parent, leftBy: pull);
        }
        else if (await SendAsync(parent, rate, minRate: rate) is { HasPassed: false } && await IsMuchSlowerAsync(parent, own.Rate))
        {
            LogPoor(parent, other);
            slow.Confirm(parent, leftBy: pull);
        }
    }

    /// <summary>Tests whether this node sends to another much faster than a rate. Returns null if that cannot be tested.</summary>
    private async Task<Result?> TestOwnLinkAsync(Peer? other, double rate)
    {
        // The handshake could take most of the test's time.
        if (other is not { } peer || !await ConnectAsync(peer))
        {
            return null;
        }

        return await SendAsync(peer, rate, minRate: FetchPolicy.MinGain * rate);
    }

    /// <summary>Leaves a connection to a node in the pool. Returns false if the node takes no test.</summary>
    private async Task<bool> ConnectAsync(Peer peer)
    {
        using var deadline = CreateDeadline(peer, TransferTiming.Heartbeat);
        return await client.PostAsync(peer.Address, LinkTestEndpoint.Path, new byte[1], maxReply: 0, deadline.Token) is not null;
    }

    /// <summary>Sends one test. Returns null if the node refuses it.</summary>
    /// <param name="peer">The node.</param>
    /// <param name="pullRate">The bytes a second of the slow pull, which decide the test's size.</param>
    /// <param name="minRate">The bytes a second with which the test passes.</param>
    private async Task<Result?> SendAsync(Peer peer, double pullRate, double minRate)
    {
        var body = new byte[(int)Math.Clamp(pullRate * TestSeconds, 1, LinkTestEndpoint.MaxLength)];
        var start = time.GetTimestamp();
        using var deadline = CreateDeadline(peer, TimeSpan.FromSeconds(body.Length / minRate));
        var hasPassed = await client.PostAsync(peer.Address, LinkTestEndpoint.Path, body, maxReply: 0, deadline.Token) is not null;
        if (!hasPassed && !deadline.IsCancellationRequested)
        {
            return null;
        }

        var seconds = time.GetElapsedTime(start).TotalSeconds;
        LogTest(peer, body.Length, seconds, hasPassed);
        return new Result(hasPassed, hasPassed ? body.Length / seconds : 0);
    }

    /// <summary>
    /// Asks a parent that has failed a test what its link has carried meanwhile, and returns true if that is much less than this node's
    /// rate. A healthy link fails a test too, if downloads and other tests fill it.
    /// </summary>
    private async Task<bool> IsMuchSlowerAsync(Peer parent, double ownRate)
    {
        using var deadline = CreateDeadline(parent, TransferTiming.RelayStall);
        var reply = await client.GetAsync(parent.Address, LinkTestEndpoint.Path, maxReply: sizeof(long), deadline.Token);
        if (!BinaryPrimitives.TryReadInt64BigEndian(reply, out var parentRate))
        {
            // Not even a request gets through.
            return true;
        }

        LogRates(parent, parentRate, (long)ownRate);
        return parentRate > 0 && FetchPolicy.MinGain * parentRate <= ownRate;
    }

    private CancellationTokenSource CreateDeadline(Peer peer, TimeSpan timeout) =>
        new(FetchPolicy.WithRoundTrips(timeout, locator.RoundTripOf(peer).Smoothed), time);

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

    [LoggerMessage(EventId = 438, Level = LogLevel.Debug, Message =
        "Link test of {Bytes} bytes to {Peer} took {Seconds:0.00} s. Passed: {HasPassed}")]
    private partial void LogTest(Peer peer, int bytes, double seconds, bool hasPassed);

    [LoggerMessage(EventId = 439, Level = LogLevel.Debug, Message =
        "In their link tests, {Peer} received {PeerRate} bytes a second, and this node sent {OwnRate}")]
    private partial void LogRates(Peer peer, long peerRate, long ownRate);

    /// <param name="HasPassed">True if the body has arrived in time.</param>
    /// <param name="Rate">Its bytes a second; 0 if it has not.</param>
    private sealed record Result(bool HasPassed, double Rate);
}
