using Google.Protobuf;
using Peili.Overlay.ColdStart;
using Peili.Overlay.Directory;
using Peili.Overlay.Membership;
using Peili.Overlay.Security;

namespace Peili.Overlay.Core;

/// <summary>
/// One member of the overlay: a single-threaded loop that hands packets, ends of calls and due timers to its parts. Times are ticks of 100 ns since it was
/// made, plus one, so that 0 is never a time.
/// </summary>
internal sealed class MemberCore
{
    private const int PurgePeriod = 30;
    private const int ForgetPeriod = 60;

    private readonly TimeProvider time;
    private readonly IOverlayTransport transport;
    private readonly TimerQueue timers = new();
    private readonly long origin;
    private readonly PacketSeal seal;
    private readonly Choice choice;
    private readonly Dissemination dissemination;
    private readonly FailureDetector detector;
    private readonly TcpFallback fallback;
    private readonly Handshake handshake;
    private readonly PacketIntake packets;
    private readonly MessageIntake messages;
    private readonly PlacementChanges changes;
    private readonly RoleTracker roleTracker;
    private readonly BulkServer bulk;
    private long stallsCountedUntil;
    private int second;

    /// <summary>There was a stall, and no timer may run before the socket is empty.</summary>
    private bool mustDrain;

    public MemberCore(
        OverlayOptions options, TimeProvider time, IRandomSource random, IOverlayTransport transport, SharedMemory memory)
    {
        this.time = time;
        this.transport = transport;
        origin = time.GetTimestamp();
        seal = new PacketSeal(options.Keys, memory.Ciphers);
        var cookies = new Cookies(random);
        choice = new Choice(BootId.Draw(random).Rest);

        // Who is there.
        var health = new LocalHealth();
        Messenger = new Messenger(transport, seal, memory, View, Counters);
        dissemination = new Dissemination(timers, choice, View, Messenger, memory, Counters);
        var confirmations = new Confirmations(timers, View);
        Pings = new PingSender(View, dissemination, Messenger);
        Members = new MemberTable(timers, View, Placement, dissemination, confirmations, Pings, Counters);
        Tcp = new TcpProbe(timers, View, Members, Messenger);
        Avoided = new AvoidedMembers(View, Tcp);
        fallback = new TcpFallback(choice, View, Pings, Messenger.Tunnel);
        detector = new FailureDetector(timers, choice, View, Members, dissemination, Pings, Tcp, fallback, health, Messenger, Counters);
        fallback.Probe = detector.ProbeOnce;
        Unreachable = new UnreachableMembers(timers, View, Tcp);
        Tcp.Ended = Unreachable.RecordTcpProbe;
        detector.AnsweredDirectly = Unreachable.RecordDirectAnswer;
        Messenger.Tunnel.Receive = Accept;
        Messenger.Tunnel.RequestReceived = fallback.NoteRequest;
        Messenger.Tunnel.ReplyReceived = fallback.NoteReply;
        Messenger.Tunnel.EmptyReplyReceived = fallback.NoteEmptyReply;
        Local = new LocalMember(options, random, seal, timers, View, Placement, Members, dissemination, confirmations, health, Messenger, Counters);
        handshake = new Handshake(cookies, seal, timers, View, Members, detector, dissemination, Messenger, memory);
        packets = new PacketIntake(seal, View, handshake, memory);
        var news = new NewsIntake(timers, View, Members, detector, Local, dissemination, Messenger, memory);
        var pushPull = new PushPull(timers, choice, View, Members, detector, Tcp, Local, news, dissemination, Messenger, memory, Counters);
        Tcp.ViewReported = pushPull.CompareViews;

        // Who has what.
        var order = new TrackerOrder(View);
        Candidates = new CandidateList(View, memory);
        Tracker = new Tracker(timers, choice, View, Messenger);
        Publisher = new Publisher(timers, choice, View, Placement, Local, Tracker, confirmations, Messenger, Counters);
        ColdSlots = new ColdSlots(timers, View, Tracker);
        changes = new PlacementChanges(View, Placement, Tracker, ColdSlots, Publisher);
        Renewals = new Renewals(timers, View, Placement, Tracker, Publisher, confirmations, Messenger, memory);
        var direct = new DirectQuestions(timers, choice, View, Messenger);
        Lookups = new Lookups(timers, choice, View, Placement, Local, order, Tracker, Avoided, Candidates, direct, Messenger, Counters);
        HolderLists = new HolderLists(timers, View, Placement, order, Tracker, Candidates, Messenger);
        roleTracker = new RoleTracker(timers, View, Placement, order, Tracker, Messenger, Counters);
        Roles = new RoleClient(timers, choice, View, Placement, Local, order, roleTracker, Candidates, Messenger);
        Joiner = new Joiner(options, timers, choice, View, Local, pushPull, detector, ColdSlots, changes, dissemination, Messenger, memory);
        messages = new MessageIntake(
            View, Local, handshake, news, detector, pushPull, Tracker, Publisher, Lookups, Renewals, roleTracker, Roles);
        bulk = new BulkServer(View, Local, pushPull, HolderLists, Messenger.Tunnel);

        Members.OwnNameMet = Local.MeetOwnName;
        Members.Restarted = Publisher.AnnounceAgain;
        Local.SessionBegan = Publisher.AnnounceEverything;
        Local.Resumed = Start;
        Local.Begin((ulong)Math.Max(1, time.GetUtcNow().ToUnixTimeMilliseconds()));
    }

    /// <summary>Called with every fault; tests do not let it pass.</summary>
    public Action<Exception>? Faulted { get; set; }

    public Exception? LastFault { get; private set; }

    public OverlayCounters Counters { get; } = new();

    public MemberView View { get; } = new();

    public PlacementTable Placement { get; } = new();

    public Messenger Messenger { get; }

    public MemberTable Members { get; }

    public LocalMember Local { get; }

    public PingSender Pings { get; }

    public TcpProbe Tcp { get; }

    public AvoidedMembers Avoided { get; }

    public UnreachableMembers Unreachable { get; }

    public Joiner Joiner { get; }

    public Publisher Publisher { get; }

    public Tracker Tracker { get; }

    public ColdSlots ColdSlots { get; }

    public Renewals Renewals { get; }

    public CandidateList Candidates { get; }

    public Lookups Lookups { get; }

    public HolderLists HolderLists { get; }

    public RoleClient Roles { get; }

    /// <summary>When something is due next, in ticks. Most probes are answered at once: nobody is to be woken for what they would have done.</summary>
    public long NextDue
    {
        get
        {
            while (timers.First is { Kind: TimerKind.Probe } first && !detector.IsWaitingFor(first.Number))
            {
                timers.Take();
            }

            return timers.NextDue;
        }
    }

    /// <summary>The time of the current entry.</summary>
    public long Now => timers.Now;

    public MemberRecord SelfRecord => View.SelfRecord;

    /// <summary>Reads the clock; every entry from outside begins with it. Timers far behind mean that the process did not run.</summary>
    public void Enter()
    {
        timers.Now = time.GetElapsedTime(origin).Ticks + 1;
        var late = timers.Now - Math.Max(NextDue, stallsCountedUntil);
        if (late >= Timing.Stall.Ticks && !Local.HasLeft)
        {
            stallsCountedUntil = timers.Now;
            mustDrain = true;
            Counters.Stalls++;
            detector.HandleStall(late);
        }
    }

    /// <summary>Ends an entry: applies what it changed in the placement.</summary>
    public void Exit() => changes.Apply();

    public void Start()
    {
        Enter();
        timers.Add(timers.Now + choice.Below(Timing.ProbePeriod), TimerKind.ProbeRound);
        timers.Add(timers.Now + choice.Below(Timing.Housekeeping), TimerKind.Housekeeping);
        timers.Add(timers.Now + choice.Below(Timing.SliceStep), TimerKind.Slice);
        Joiner.Join();
        Exit();
    }

    public void UpdateKeys(ClusterKeys keys) => seal.Keys = keys;

    /// <summary>Runs what is due. After a stall the socket comes first: what waits there may refute what the timers would conclude.</summary>
    public void Wake()
    {
        Enter();
        if (mustDrain)
        {
            mustDrain = false;
            transport.Drain();
        }

        while (timers.NextDue <= timers.Now && !Local.HasLeft)
        {
            var timer = timers.Take();
            try
            {
                Run(timer);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                NoteFault(failure);
            }
        }

        Exit();
    }

    /// <summary>Takes a datagram from anybody.</summary>
    public void Receive(ReadOnlySpan<byte> packet, in PeerAddress from)
    {
        try
        {
            Enter();
            var wasActive = Local.IsActive;
            Accept(packet, from);
            if (wasActive)
            {
                Exit();
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            NoteFault(failure);
        }
    }

    /// <summary>Takes the end of a bulk call; an empty reply is a failure.</summary>
    public void EndCall(uint call, ReadOnlySpan<byte> reply)
    {
        try
        {
            Enter();
            if (Messenger.TakeCall(call) is { } ended && !Local.HasLeft)
            {
                ended(Messenger.Read(reply));
                Exit();
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            NoteFault(failure);
        }
    }

    /// <summary>Answers a bulk request; with nothing where it is malformed, or too much at the moment.</summary>
    public byte[] Serve(ReadOnlySpan<byte> body)
    {
        try
        {
            Enter();
            var reply = bulk.Serve(body)?.ToByteArray() ?? [];
            Counters.BulkBytesSent += reply.Length;
            Exit();
            return reply;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            NoteFault(failure);
            return [];
        }
    }

    public void EndServing() => bulk.End();

    /// <summary>Handles a datagram from UDP or from the tunnel. Returns false if it was dropped.</summary>
    private bool Accept(ReadOnlySpan<byte> packet, in PeerAddress from)
    {
        Counters.DatagramsReceived++;
        if (!Local.IsActive)
        {
            return false;
        }

        var refused = packets.TryOpen(packet, from, out var sender, out var message);
        if (message is not null && !messages.Handle(sender, message, from))
        {
            refused = DropReason.Invalid;
        }

        if (refused is { } reason)
        {
            Counters.CountDrop(reason);
        }

        return refused is null;
    }

    /// <summary>An error of this program in one datagram, call or timer: that one is lost, and everything else goes on.</summary>
    private void NoteFault(Exception failure)
    {
        Counters.Faults++;
        LastFault = failure;
        Faulted?.Invoke(failure);
    }

    private void Run(TimerQueue.Timer timer)
    {
        if (Local.SupersededBy is not null && timer.Kind != TimerKind.Twin)
        {
            return;
        }

        switch (timer.Kind)
        {
            case TimerKind.ProbeRound:
                detector.ProbeSomebody();
                break;
            case TimerKind.Probe:
                detector.AdvanceProbe(timer.Number);
                break;
            case TimerKind.HelpProbe:
                detector.EndHelp(timer.Number);
                break;
            case TimerKind.ProbeAgain:
                detector.ProbeAgain((int)timer.Number);
                break;
            case TimerKind.Gossip:
                dissemination.Gossip(timer.Due);
                break;
            case TimerKind.Suspicion:
                detector.ReviewSuspicion((int)timer.Number);
                break;
            case TimerKind.Gone:
                Members.BelieveGone((int)timer.Number);
                break;
            case TimerKind.Lookup:
                Lookups.Advance(timer.Number);
                break;
            case TimerKind.Role:
                Roles.Advance(timer.Number);
                break;
            case TimerKind.Announce:
                Publisher.Retry(timer.Number);
                break;
            case TimerKind.Spread:
                Publisher.SendBatch((int)timer.Number);
                break;
            case TimerKind.Slice:
                Renewals.Renew();
                break;
            case TimerKind.Confirm:
                Renewals.Confirm();
                break;
            case TimerKind.Join:
                Joiner.Retry(timer.Due);
                break;
            case TimerKind.Twin:
                Local.CheckTwin();
                break;
            case TimerKind.Housekeeping:
                KeepHouse();
                break;
        }
    }

    /// <summary>What happens once a second.</summary>
    private void KeepHouse()
    {
        timers.Add(timers.Now + Timing.Housekeeping.Ticks, TimerKind.Housekeeping);
        second++;
        handshake.Renew();
        fallback.Recheck();
        if (second % (int)Timing.DeadRetry.TotalSeconds == 0)
        {
            detector.TryDead();
            Unreachable.Review();
        }

        if (second % PurgePeriod == 0)
        {
            Tracker.Purge();
            roleTracker.Purge();
        }

        if (second % ForgetPeriod == 0)
        {
            Members.ForgetGone();
        }

        ColdSlots.Review();
        Avoided.Review(second);
        Renewals.Remind();
    }
}
