using Google.Protobuf;
using Peili.Overlay.Membership;
using Peili.Overlay.Security;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Core;

/// <summary>The way out: seals datagrams and sends them, and keeps who waits for the end of a bulk call.</summary>
internal sealed class Messenger(IOverlayTransport transport, PacketSeal seal, SharedMemory memory, MemberView view, OverlayCounters counters)
{
    private readonly Dictionary<uint, Action<BulkReply?>> calls = [];

    /// <summary>True if the datagram that was encoded last belongs to a probe.</summary>
    private bool isProbe;

    public DatagramTunnel Tunnel => field ??= new DatagramTunnel(this, view);

    /// <summary>Of bulk calls.</summary>
    public NumberSource Numbers { get; } = new();

    /// <summary>How many datagrams this session has sent: the counter of the last one.</summary>
    public ulong SendCounter { get; private set; }

    /// <summary>What a datagram's message may take.</summary>
    public int MaximumMessage => Limits.Datagram - PacketHeader.FixedSize - seal.Overhead;

    /// <summary>Sends to a member, under the session we know it by.</summary>
    public void Send(int member, Datagram datagram)
    {
        var length = Encode(datagram);
        SendEncoded(view[member].Record.Address, view[member].Session, length, isIntroduction: false);
    }

    /// <summary>Sends with name and boot id in the clear, to somebody who may not know our session.</summary>
    public void Introduce(in PeerAddress address, ulong session, Datagram datagram) =>
        SendEncoded(address, session, Encode(datagram), isIntroduction: true);

    public int Encode(Datagram datagram)
    {
        isProbe = datagram.BodyCase is Datagram.BodyOneofCase.Ping or Datagram.BodyOneofCase.Ack
            or Datagram.BodyOneofCase.PingRequest or Datagram.BodyOneofCase.Nack;
        var length = datagram.CalculateSize();
        datagram.WriteTo(memory.Plain.AsSpan(0, length));
        return length;
    }

    public void SendEncoded(in PeerAddress address, ulong session, int length, bool isIntroduction)
    {
        var self = view.SelfRecord;
        var header = new PacketHeader
        {
            Version = ProtocolVersion.Current,
            IsIntroduction = isIntroduction,
            To = session,
            From = self.Session,
            Counter = ++SendCounter,
            BootIdRest = self.BootId.Rest,
            Name = self.NameBytes,
        };
        var size = seal.Seal(header, self.Identity, memory.Plain.AsSpan(0, length), memory.Packet);
        counters.DatagramsSent++;
        if (!Tunnel.TrySend(session, memory.Packet.AsSpan(0, size), isProbe))
        {
            counters.DatagramBytesSent += size;
            transport.Send(address, memory.Packet.AsSpan(0, size));
        }
    }

    public void Call(in PeerAddress address, BulkRequest request, TimeSpan timeout, Action<BulkReply?> ended)
    {
        request.Protocol = ProtocolVersion.Current;
        var body = request.ToByteArray();
        counters.BulkBytesSent += body.Length;
        var number = Numbers.Next();
        calls[number] = ended;
        transport.Call(address, body, number, timeout);
    }

    /// <summary>Counters count within a session.</summary>
    public void BeginSession() => SendCounter = 0;

    /// <summary>What is to be done with a call's reply; null when nobody waits for it.</summary>
    public Action<BulkReply?>? TakeCall(uint call) => calls.Remove(call, out var ended) ? ended : null;

    /// <summary>Reads the reply to a call; an empty one is a failure, and null.</summary>
    public static BulkReply? Read(ReadOnlySpan<byte> reply) =>
        !reply.IsEmpty && reply.Length <= Limits.Bulk && WireReader.TryParse(BulkReply.Parser, reply, out var message)
            && ProtocolVersion.IsUnderstood(message.Protocol) ? message : null;
}
