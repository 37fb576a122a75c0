using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Tests.Parts;

public sealed class FailureDetectorTests : IDisposable
{
    private const int Target = 3;

    private readonly PartsFixture parts = new(members: 8);
    private readonly FailureDetector detector;

    public FailureDetectorTests()
    {
        var tcp = new TcpProbe(parts.Timers, parts.View, parts.Members, parts.Messenger);
        var fallback = new TcpFallback(parts.Choice, parts.View, parts.Pings, parts.Messenger.Tunnel);
        detector = new FailureDetector(
            parts.Timers, parts.Choice, parts.View, parts.Members, parts.Dissemination, parts.Pings, tcp, fallback, new LocalHealth(),
            parts.Messenger, parts.Counters);
    }

    public void Dispose() => parts.Dispose();

    [Fact]
    public void A_silent_member_is_asked_directly_through_others_and_over_TCP_and_then_suspected()
    {
        detector.StartProbe(Target);
        parts.Sent.ShouldHaveSingleItem().To.ShouldBe(Target);

        parts.Advance(TimeSpan.FromMilliseconds(150), Run);
        parts.Sent.Skip(1).ShouldNotBeEmpty();
        var session = parts.View[Target].Session;
        parts.Sent.Skip(1).ShouldAllBe(sent => sent.To != Target && sent.Message.PingRequest.Target == session);
        parts.Calls.ShouldBe(0);

        parts.Advance(TimeSpan.FromMilliseconds(150), Run);
        parts.Calls.ShouldBe(1);
        parts.View[Target].State.ShouldBe(MemberState.Alive);

        parts.Advance(TimeSpan.FromMilliseconds(200), Run);
        parts.View[Target].State.ShouldBe(MemberState.Suspect);
    }

    [Fact]
    public void A_member_that_answers_is_asked_no_more()
    {
        detector.StartProbe(Target);
        detector.HandleAck(Target, new Ack { Number = parts.Sent[0].Message.Ping.Number });

        parts.Advance(TimeSpan.FromSeconds(1), Run);

        parts.Sent.Count.ShouldBe(1);
        parts.View[Target].State.ShouldBe(MemberState.Alive);
    }

    [Fact]
    public void A_suspect_is_dead_after_its_time_and_a_last_question()
    {
        foreach (var reporter in new uint[] { 11, 12, 13, 14 })
        {
            detector.Suspect(Target, 1, reporter);
        }

        parts.Advance(Timing.ShortestSuspicion, Run);
        parts.Sent.ShouldContain(sent => sent.To == Target && sent.Message.Ping != null);
        parts.View[Target].State.ShouldBe(MemberState.Suspect);

        parts.Advance(Timing.LastWord, Run);
        parts.View[Target].State.ShouldBe(MemberState.Dead);
    }

    private void Run(TimerQueue.Timer timer)
    {
        switch (timer.Kind)
        {
            case TimerKind.Probe:
                detector.AdvanceProbe(timer.Number);
                break;
            case TimerKind.Suspicion:
                detector.ReviewSuspicion((int)timer.Number);
                break;
        }
    }
}
