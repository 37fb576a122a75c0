using System.Net;
using Peili.Overlay.Core;
using Peili.Overlay.Directory;
using Peili.Overlay.Membership;
using Peili.Overlay.Security;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Tests.Parts;

/// <summary>What a part of a member is given when it is tested alone: a clock that stands still, a view, and a transport that records what is sent.</summary>
internal sealed class PartsFixture : IOverlayTransport, IDisposable
{
    private readonly SharedMemory memory = new(16, internRecords: false);

    /// <summary>Begins with so many members. The first is the one whose part is tested.</summary>
    public PartsFixture(int members)
    {
        for (var index = 0; index < members; index++)
        {
            var address = PeerAddress.From(new IPEndPoint(new IPAddress([10, 0, 0, (byte)index]), 29951));
            var record = MemberRecord.Create($"node-{index}", new BootId((ulong)index + 1, 1), 1, address, $"zone-{index % 2}", "1.0");
            View.Add(record, 1, MemberState.Alive, MemberStatus.Ready, Timers.Now);
            Placement.Add(index, record.NameHash, record.ZoneHash);
        }

        Messenger = new Messenger(this, new PacketSeal(ClusterKeys.Insecure, memory.Ciphers), memory, View, Counters);
        Dissemination = new Dissemination(Timers, Choice, View, Messenger, memory, Counters);
        Pings = new PingSender(View, Dissemination, Messenger);
        Members = new MemberTable(Timers, View, Placement, Dissemination, new Confirmations(Timers, View), Pings, Counters);
        Tracker = new Tracker(Timers, Choice, View, Messenger);
    }

    public TimerQueue Timers { get; } = new();

    public Choice Choice { get; } = new(1);

    public MemberView View { get; } = new();

    public PlacementTable Placement { get; } = new();

    public OverlayCounters Counters { get; } = new();

    public Messenger Messenger { get; }

    public Dissemination Dissemination { get; }

    public PingSender Pings { get; }

    public MemberTable Members { get; }

    public Tracker Tracker { get; }

    public List<(int To, Datagram Message)> Sent { get; } = [];

    /// <summary>How many bulk calls were begun; nobody answers them.</summary>
    public int Calls { get; private set; }

    /// <summary>Lets time pass, and runs the timers that were due.</summary>
    public void Advance(TimeSpan by, Action<TimerQueue.Timer> run)
    {
        var end = Timers.Now + by.Ticks;
        while (Timers.NextDue <= end)
        {
            Timers.Now = Math.Max(Timers.Now, Timers.NextDue);
            run(Timers.Take());
        }

        Timers.Now = end;
    }

    public void Dispose() => memory.Dispose();

    void IOverlayTransport.Send(in PeerAddress to, ReadOnlySpan<byte> datagram)
    {
        PacketHeader.TryRead(datagram, out var header).ShouldBeTrue();
        Sent.Add((View.FindSession(header.To), Datagram.Parser.ParseFrom(datagram[header.Size..])));
    }

    void IOverlayTransport.Call(in PeerAddress to, ReadOnlyMemory<byte> body, uint call, TimeSpan timeout) => Calls++;

    void IOverlayTransport.Drain()
    {
    }
}
