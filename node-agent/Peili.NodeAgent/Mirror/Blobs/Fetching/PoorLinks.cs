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
/// Finds out whether a parent is held back by its own link. It sends the same bytes to the parent and to another node. A trial at the
/// registry would tell that too, but containerd would finish that download, and a thin uplink would pay for a second copy. Thread-safe.
/// </summary>
internal sealed partial class PoorLinks(
    AgentOptions options, PeerClient client, IOverlayHost overlay, IPeerLocator locator, TimeProvider time, ILogger<PoorLinks> logger)
{
    /// <summary>Bytes a second. containerd writes a mebibyte at a time, so a lower rate cannot be measured within a second.</summary>
    private const double MinRate = 1.5e6;

    /// <summary>A test sends the bytes that the pull gets in this time.</summary>
    private const double TestSeconds = 0.75;

    /// <summary>A link that takes this many times the pull's rate beside the download is not its limit.</summary>
    private const double SpareRate = 1.25;

    /// <summary>Leaving is worth it if this node's own link takes this many times the pull's rate.</summary>
    private const double MinGain = 2.5;

    /// <summary>The node that is compared may be busy, or poor too.</summary>
    private const int MaxComparisons = 2;

    /// <summary>A test in which no node was fast proves nothing. It is repeated after this time, and then less and less often.</summary>
    private static readonly TimeSpan s_firstRepeat = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Peer, bool HasBacklog), Test> _tests = [];

    /// <summary>Returns the nodes that a test of the last minute has found poor.</summary>
    public List<string> List()
    {
        lock (_lock)
        {
            ForgetOldTests();
            var poor = _tests.Where(test => test.Value.IsPoor is { IsCompletedSuccessfully: true, Result: true });
            return [.. poor.Select(test => test.Key.Peer)];
        }
    }

    /// <summary>Begins a test, unless one of the last minute has decided.</summary>
    /// <param name="parent">The node that the pull waits for.</param>
    /// <param name="rate">The bytes a second that this node gets.</param>
    /// <param name="hasBacklog">True if the parent has bytes that it has not delivered. Then it sends at no more than that rate.</param>
    public async Task<bool> IsPoorAsync(Peer parent, double rate, bool hasBacklog)
    {
        Test? test;
        lock (_lock)
        {
            ForgetOldTests();
            if (!_tests.TryGetValue((parent.Name, hasBacklog), out test) || IsDueAgain(test))
            {
                var repeatAfter = test is null ? s_firstRepeat : 4 * test.RepeatAfter;
                test = new Test(time.GetTimestamp(), repeatAfter, TestAsync(parent, Math.Max(rate, MinRate), hasBacklog));
                _tests[(parent.Name, hasBacklog)] = test;
            }
        }

        return await test.IsPoor == true;
    }

    private bool IsDueAgain(Test test) =>
        test.IsPoor is { IsCompletedSuccessfully: true, Result: null } && time.GetElapsedTime(test.StartedAt) >= test.RepeatAfter;

    private void ForgetOldTests()
    {
        foreach (var (key, _) in _tests.Where(test => time.GetElapsedTime(test.Value.StartedAt) >= TransferTiming.Retries).ToList())
        {
            _tests.Remove(key);
        }
    }

    /// <summary>Returns null if the parent is slow, and no other node was faster.</summary>
    private async Task<bool?> TestAsync(Peer parent, double rate, bool hasBacklog)
    {
        var body = new byte[(int)Math.Min(rate * TestSeconds, LinkTestEndpoint.MaxLength)];
        var others = ChooseOthers(parent);

        // A comparison lasts a third of a second, of which a handshake could take the most.
        var connections = others.ConvertAll(ConnectAsync);
        if (!hasBacklog && await ReceivesAsync(parent, body, SpareRate * rate) != false)
        {
            return false;
        }

        foreach (var (other, connection) in others.Zip(connections))
        {
            if (await connection && await ReceivesAsync(other, body, MinGain * rate) == true)
            {
                LogPoor(parent, other);
                return true;
            }
        }

        return null;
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
    private List<Peer> ChooseOthers(Peer parent)
    {
        var members = overlay.Node?.GetMembers() ?? [];
        var zone = members.FirstOrDefault(member => member.Name == parent.Name)?.Zone;
        var others = members.Where(member => member is { State: MemberState.Alive, Avoided: false })
            .Where(member => member.Name != parent.Name && member.Name != options.NodeName);

        // Nodes that test at the same time choose differently.
        var ordered = others.OrderBy(member => member.Zone != zone)
            .ThenBy(member => Digest.Compute(Encoding.UTF8.GetBytes($"{options.NodeName} {member.Name}")).Hex, StringComparer.Ordinal);
        return [.. ordered.Take(MaxComparisons).Select(member => new Peer(member.Name, member.Address.ToEndPoint()))];
    }

    [LoggerMessage(EventId = 436, Level = LogLevel.Warning, Message =
        "Peer {Peer} has a much slower link than {Other}. Not waiting for its downloads for 1 min. Check its network")]
    private partial void LogPoor(Peer peer, Peer other);

    private sealed record Test(long StartedAt, TimeSpan RepeatAfter, Task<bool?> IsPoor);
}
