using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Transfers;

/// <summary>
/// How long a pull may take. The promise is that no pull is slower for having an agent, so there is one number: how far it may fall behind what it would be
/// without (<see cref="PullClock"/>), over all its blobs and however many sources fail in whatever way. Halfway there another node is asked; at the end
/// containerd goes on upstream, at the byte where it is. A source is kept in spite of that only while upstream does not answer; one that is itself fetching from
/// upstream is kept until a tracker agrees, so that not all leave it at once.
/// </summary>
internal sealed class PullPolicy(AgentOptions options, RegistryHealth upstream, TimeProvider time)
{
    /// <summary>An agent may cost a pull 2 s in all. The rest goes by before somebody is seen to be silent, and until upstream answers.</summary>
    public static readonly TimeSpan MostBehind = TimeSpan.FromSeconds(1.4);

    /// <summary>What upstream would take to answer for a manifest. Whoever has it from another node by then has lost nothing, however often it is asked for.</summary>
    public static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(100);

    /// <summary>containerd 2.3 and newer give a host 30 s to begin its answer, and 5,000 nodes give up over 6 s: so long may anybody have to wait for a first byte.</summary>
    public static readonly TimeSpan MostBeforeHeaders = TimeSpan.FromSeconds(20);

    /// <summary>Kept from the first waits: who is late may still ask who has a blob, for a fifth of what is left each time, so that it does for any number of blobs.</summary>
    private static readonly TimeSpan LastQuestions = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan Instant = TimeSpan.FromMilliseconds(5);

    /// <summary>A single silence does not use up everything.</summary>
    private static readonly TimeSpan ShortestSilence = TimeSpan.FromMilliseconds(250);

    /// <summary>Silence and slowness that are borne while upstream does not answer.</summary>
    private static readonly TimeSpan WithoutUpstream = TimeSpan.FromSeconds(3);

    /// <summary>After a pull was sent upstream, so long it is not asked back: closed three times in vain, containerd gives up.</summary>
    private static readonly TimeSpan LeftAlone = TimeSpan.FromSeconds(10);

    /// <summary>The pull of an image that nobody waits for any more is forgotten.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);

    /// <summary>Bytes a second that upstream is taken to give before this node has seen it.</summary>
    private const double Presumed = 8e6;

    /// <summary>Bytes a second that are not slow, whatever upstream gives.</summary>
    private const double Enough = 32e6;

    /// <summary>A node that is still fetching has its bytes in steps: containerd writes a mebibyte at a time, of three blobs side by side.</summary>
    private const double Step = 3 * 1024 * 1024;
    private const double LongestStep = 4;

    private const int Most = 4096;

    private readonly ConcurrentDictionary<string, PullClock> _pulls = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<Digest, long> _left = new();

    /// <summary>What upstream registries gave this node.</summary>
    public UpstreamRates Rates { get; } = new();

    /// <summary>Images that are remembered.</summary>
    public int Pulls => _pulls.Count;

    /// <summary>The clock of the image that a blob belongs to.</summary>
    public PullClock ClockOf(ContentRequest content) => ClockOf(content.Registry, content.Path.Repository);

    /// <inheritdoc cref="ClockOf(ContentRequest)"/>
    public PullClock ClockOf(string? registry, string repository)
    {
        var name = $"{registry}/{repository}";
        if (_pulls.TryGetValue(name, out var clock) && clock.Idle < Memory)
        {
            return clock;
        }

        if (_pulls.Count >= Most)
        {
            RemoveAll(_pulls, static clock => clock.Idle >= Memory);
            if (_pulls.Count >= Most)
            {
                return new PullClock(time);
            }
        }

        return _pulls.AddOrUpdate(name, _ => new PullClock(time), (_, before) => before.Idle < Memory ? before : new PullClock(time));
    }

    /// <summary>Upstream has failed to deliver a blob: the image gets a new budget, and its holders are not left again.</summary>
    public void BeginRetry(ContentRequest content)
    {
        var name = $"{content.Registry}/{content.Path.Repository}";
        if (_pulls.Count < Most || _pulls.ContainsKey(name))
        {
            _pulls[name] = new PullClock(time) { IsRetry = true };
        }
    }

    /// <summary>Returns true if the pull of an image has waited for other nodes long enough to leave them, or is a retry.</summary>
    public bool HasLostTime(ContentRequest content) => ClockOf(content) is var clock && (clock.IsRetry || clock.Behind > MostBehind / 2);

    /// <summary>What upstream would have taken for bytes that another node sent.</summary>
    /// <param name="registry">Where they would have come from.</param>
    /// <param name="bytes">How many.</param>
    /// <param name="isGrowing">Whether that node is fetching them itself: then others are, and would share what upstream gives.</param>
    public TimeSpan WorthOf(string? registry, long bytes, bool isGrowing) => TimeSpan.FromSeconds(bytes / ExpectedOf(registry, isGrowing));

    /// <summary>How much longer a blob may wait for a byte of nodes that fetch it.</summary>
    /// <param name="clock">Its image's.</param>
    /// <param name="waited">How long it has waited already.</param>
    public TimeSpan LeftOf(PullClock clock, TimeSpan waited)
    {
        var wait = Min(options.Relay.Wait, MostBeforeHeaders);
        var all = wait + clock.Stage - clock.Behind;
        var first = all - Min(LastQuestions, wait / 5);
        var left = Min(first > all / 5 ? first : all / 5, MostBeforeHeaders + clock.Stage - waited);
        return left > Instant ? left : TimeSpan.Zero;
    }

    /// <summary>Whether an image has lost so much that nobody is asked for it any more.</summary>
    public bool IsSpent(PullClock clock, string? registry) => clock.Behind > MostBehind && CanFallBack(clock, registry);

    /// <summary>How long holders may take to begin an answer. A busy one is better than a registry that is down, where the pull would fail or hang.</summary>
    public TimeSpan OpeningOf(ContentRequest content) => IsDown(content) ? WithoutUpstream : TransferLimits.OpenTimeout;

    /// <summary>Silence of a source after which another one is asked.</summary>
    public TimeSpan SilenceOf(PullClock clock, string? registry, bool isGrowing)
    {
        var half = (MostOf(registry, isGrowing) - clock.Behind) / 2;
        var least = CanFallBack(clock, registry) ? ShortestSilence : WithoutUpstream;
        return half > least ? half : least;
    }

    /// <summary>Whether it is time to ask another node.</summary>
    public bool IsSlow(TimeSpan behind, string? registry, bool isGrowing) => behind > MostOf(registry, isGrowing) / 2;

    /// <summary>Whether it is time for containerd to go on upstream, and whether that is there.</summary>
    public bool IsOver(PullClock clock, string? registry, bool isGrowing) =>
        clock.Behind - MostOf(registry, isGrowing) is { Ticks: > 0 } excess
        && (CanFallBack(clock, registry) || (isGrowing && excess > 2 * WithoutUpstream));

    /// <summary>containerd goes upstream for a blob: its next requests are answered 404. Where upstream is not there, they are answered as before.</summary>
    public void LeaveToUpstream(Digest digest, string? registry, bool isGrowing)
    {
        if (!isGrowing && !IsUp(registry))
        {
            return;
        }

        if (_left.Count >= Most)
        {
            RemoveAll(_left, at => time.GetElapsedTime(at) >= LeftAlone);
        }

        _left[digest] = time.GetTimestamp();
    }

    /// <summary>Returns true if containerd is expected to get the rest of an image from upstream.</summary>
    public bool CanFallBack(PullClock clock, string? registry) => !clock.IsRetry && IsUp(registry);

    /// <summary>Whether a registry answered when it was asked last.</summary>
    public bool IsUp(string? registry) => registry is not null && upstream.IsUp(registry);

    /// <summary>
    /// Whether a content's registry has failed, or has failed to deliver this image. Before the first answer it is neither up nor down.
    /// </summary>
    public bool IsDown(ContentRequest content) =>
        content.Registry is { } registry && (upstream.IsDown(registry) || ClockOf(content).IsRetry);

    /// <summary>Whether a blob was left to upstream a moment ago.</summary>
    public bool IsLeftToUpstream(Digest digest) => _left.TryGetValue(digest, out var at) && time.GetElapsedTime(at) < LeftAlone;

    private TimeSpan MostOf(string? registry, bool isGrowing) =>
        isGrowing
            ? Min(options.Relay.Wait > MostBehind ? options.Relay.Wait : MostBehind, MostBeforeHeaders) + TimeSpan.FromSeconds(Math.Min(LongestStep, Step / ExpectedOf(registry, isGrowing)))
            : MostBehind;

    private double ExpectedOf(string? registry, bool isGrowing)
    {
        var seen = registry is null ? 0 : Rates.Of(registry);
        var expected = (seen, isGrowing) switch
        {
            (0, true) => options.Relay.MinRate,
            (0, false) => Presumed,
            (_, true) => Math.Min(seen, Enough) / 2,
            _ => Math.Min(seen, Enough),
        };
        return Math.Max(expected, Math.Max(1, options.Relay.MinRate));
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static void RemoveAll<TKey, TValue>(ConcurrentDictionary<TKey, TValue> all, Func<TValue, bool> isOld)
        where TKey : notnull
    {
        foreach (var entry in all.Where(entry => isOld(entry.Value)))
        {
            all.TryRemove(entry);
        }
    }
}
