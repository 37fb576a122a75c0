using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.Overlay;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>How long a poll waits for the holders of a tag, and which answers the next one reuses. On virtual time.</summary>
public sealed class TagPollTests
{
    private static readonly TagQuestion s_question = new(ContentRequest.Parse("registry.test/team/app:1")!, "amd64");
    private static readonly TagVersion s_old = ScriptedHolders.Version(1, namedAt: 100);
    private static readonly TagVersion s_new = ScriptedHolders.Version(2, namedAt: 200);

    private readonly VirtualClock _clock = new();
    private readonly ScriptedHolders _nodes;

    public TagPollTests() => _nodes = new ScriptedHolders(_clock);

    [Theory]
    [InlineData(0.1, true, 0.1)]
    [InlineData(2.9, true, 2.9)]
    [InlineData(ScriptedHolders.Never, false, 3)]
    public Task A_slow_holder_counts_and_a_crashed_one_costs_three_seconds(double delay, bool counts, double duration) =>
        RunAsync(async () =>
        {
            var (poll, seconds) = await PollAsync(new HolderList([.. Many(2, s_old), _nodes.Set("slow", s_new, delay)], []));

            poll.Best.ShouldBe(counts ? s_new : s_old);
            seconds.ShouldBe(duration, tolerance: 0.01);
        });

    [Theory]
    [InlineData(5, true, 12)]
    [InlineData(12, false, 20)]
    public Task A_poll_waits_while_answers_keep_arriving_up_to_its_bound(int before, bool counts, double duration) => RunAsync(async () =>
    {
        var earlier = Enumerable.Range(1, before).Select(number => _nodes.Set($"node{number}", s_old, seconds: 2 * number));

        var (poll, seconds) = await PollAsync(new HolderList([.. earlier, _nodes.Set("last", s_new, 2 * (before + 1))], []));

        poll.Best.ShouldBe(counts ? s_new : s_old);
        seconds.ShouldBe(duration, tolerance: 0.01);
    });

    [Fact]
    public Task A_crashed_member_that_is_not_listed_costs_one_second() => RunAsync(async () =>
    {
        LookupCandidate[] others = [_nodes.Set("joined", s_new), _nodes.Set("crashed", null, ScriptedHolders.Never)];

        var (poll, seconds) = await PollAsync(new HolderList(Many(2, s_old), others));

        poll.Best.ShouldBe(s_new);
        seconds.ShouldBe(1, tolerance: 0.01);
    });

    [Fact]
    public Task Crashed_holders_do_not_keep_the_others_from_being_asked() => RunAsync(async () =>
    {
        var crashed = Many(HolderSearch.MaxAskedAtOnce + 20, s_old, ScriptedHolders.Never);

        var (poll, _) = await PollAsync(new HolderList([.. crashed, _nodes.Set("last", s_new)], []));

        poll.Best.ShouldBe(s_new);
    });

    [Fact]
    public Task A_holder_that_was_silent_or_gave_no_time_is_asked_again() => RunAsync(async () =>
    {
        var silent = _nodes.Set("silent", s_new, ScriptedHolders.Never);
        var timeless = _nodes.Set("timeless", s_new with { NamedAt = DateTimeOffset.UnixEpoch });
        var holders = new HolderList([silent, timeless, .. Many(2, s_old)], []);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(1), _clock);
        var first = new TagPoll(s_question, _nodes, _clock);
        await first.RunAsync(holders, previous: null, deadline.Token);
        _nodes.Set("silent", s_new);
        _nodes.Asked.Clear();

        var (second, _) = await PollAsync(holders, first);

        (first.Best, second.Best).ShouldBe((s_old, s_new));
        _nodes.Asked.ShouldBe(["silent", "timeless"]);
    });

    [Fact]
    public Task A_node_that_has_pulled_the_tag_since_counts_and_one_that_is_gone_does_not() => RunAsync(async () =>
    {
        var (staying, puller) = (Many(2, s_old), _nodes.Set("puller", version: null));
        var gone = _nodes.Set("gone", ScriptedHolders.Version(3, namedAt: 300));
        var (first, _) = await PollAsync(new HolderList([.. staying, gone], [puller]));
        _nodes.Set("puller", s_new);
        _nodes.Asked.Clear();

        var (second, _) = await PollAsync(new HolderList([.. staying, puller], []), first);

        second.Best.ShouldBe(s_new);
        _nodes.Asked.ShouldBe(["puller"]);
    });

    [Theory]
    [InlineData(2.9, true)]
    [InlineData(3.1, false)]
    public Task Answers_are_reused_for_three_seconds(double pause, bool areReused) => RunAsync(async () =>
    {
        var holders = new HolderList(Many(140, s_old), []);
        var (first, _) = await PollAsync(holders);
        await _clock.DelayAsync(TimeSpan.FromSeconds(pause));

        await PollAsync(holders, first);

        _nodes.Asked.Count.ShouldBe(areReused ? 140 : 280);
    });

    [Fact]
    public Task Nodes_share_the_poll_of_their_tracker_and_each_gets_an_answer_in_its_own_time() => RunAsync(async () =>
    {
        LookupCandidate[] holders = [_nodes.Set("prompt", s_old), _nodes.Set("slow", s_new, seconds: 0.8)];
        var members = holders.Select(node => new OverlayMember(
            node.Name, node.Address, node.Zone, "0.10.0", 1, 1, MemberState.Alive, MemberStatus.Ready, UdpBlocked: false, Avoided: false));
        var arbiter = new TagArbiter(new UnstartedOverlay(), () => members, _nodes, _clock);

        var results = await Task.WhenAll(
            arbiter.FindAsync(s_question, TimeSpan.FromSeconds(0.5), CancellationToken.None),
            arbiter.FindAsync(s_question, TimeSpan.FromSeconds(5), CancellationToken.None));

        results.ShouldBe([s_old, s_new]);
        _nodes.Asked.ShouldBe(["prompt", "slow"]);
    });

    private Task RunAsync(Func<Task> script) => _clock.RunAsync(script, limit: TimeSpan.FromMinutes(1));

    private LookupCandidate[] Many(int count, TagVersion version, double seconds = 0.001) =>
        [.. Enumerable.Range(0, count).Select(number => _nodes.Set($"node{number}", version, seconds))];

    private async Task<(TagPoll Poll, double Seconds)> PollAsync(HolderList holders, TagPoll? previous = null)
    {
        var start = _clock.GetTimestamp();
        var poll = new TagPoll(s_question, _nodes, _clock);
        await poll.RunAsync(holders, previous, CancellationToken.None);
        return (poll, _clock.GetElapsedTime(start).TotalSeconds);
    }
}
