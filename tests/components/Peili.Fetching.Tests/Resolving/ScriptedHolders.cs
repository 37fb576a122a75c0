using System.Net;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.Overlay;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>A fake of the holders of one tag. Each answers after a delay of virtual time, and the node that asks lacks the tag.</summary>
internal sealed class ScriptedHolders(VirtualClock clock) : ITagHolders
{
    /// <summary>The delay of a node that has crashed.</summary>
    public const double Never = 1000;

    private readonly Dictionary<string, (TagVersion? Version, double Seconds)> _scripts = [];

    /// <summary>The names of the nodes that were asked, in order.</summary>
    public List<string> Asked { get; } = [];

    /// <summary>Returns a version that the registry named at a second. At second 0, the holder could not read the time.</summary>
    public static TagVersion Version(byte digest, int namedAt) =>
        new(Digest.Of([.. Enumerable.Repeat(digest, 32)]), ImageCompleteness.Complete, DateTimeOffset.FromUnixTimeSeconds(namedAt));

    /// <summary>Adds a node, or changes its answer. A node without a version lacks the tag.</summary>
    public LookupCandidate Set(string name, TagVersion? version, double seconds = 0.001)
    {
        _scripts[name] = (version, seconds);
        return new LookupCandidate(name, PeerAddress.From(new IPEndPoint(IPAddress.Loopback, 1)), "a");
    }

    public async Task<(bool HasAnswered, TagVersion? Version)> AskAsync(
        TagQuestion question, Peer holder, CancellationToken cancellationToken)
    {
        Asked.Add(holder.Name);
        var (version, seconds) = _scripts[holder.Name];
        var delay = clock.DelayAsync(TimeSpan.FromSeconds(seconds), cancellationToken);
        await delay.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return delay.IsCompletedSuccessfully ? (true, version) : (false, null);
    }

    public Task<TagVersion?> ReadOwnAsync(TagQuestion question) => Task.FromResult<TagVersion?>(null);
}
