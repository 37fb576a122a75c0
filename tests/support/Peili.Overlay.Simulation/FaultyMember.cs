using Google.Protobuf;
using Google.Protobuf.Reflection;
using Peili.Overlay.Core;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Simulation;

/// <summary>
/// A member with valid keys whose program or memory is broken: beside what it does rightly it sends every message there is, filled with what
/// is extreme, contradictory, outdated or said before. It invents no members.
/// </summary>
internal sealed class FaultyMember(Simulation simulation, SimulatedNode node)
{
    private const int LargestMessage = 1_100;

    private static readonly ulong[] Extremes = [0, 1, 2, 3, 127, 16_383, 16_384, int.MaxValue, uint.MaxValue - 1, uint.MaxValue, long.MaxValue, ulong.MaxValue];

    private readonly List<Datagram> said = [];

    /// <summary>How many messages it has sent.</summary>
    public int Sent { get; private set; }

    /// <summary>Sends one message to each of some members, and one bulk request, again and again.</summary>
    public void Begin(TimeSpan period)
    {
        for (var count = 0; count < 4; count++)
        {
            var target = simulation.Nodes[simulation.Random.Below(simulation.Nodes.Count)];
            if (target != node && target.IsUp)
            {
                Send(target);
                Ask(target);
            }
        }

        simulation.At(period, () => Begin(period));
    }

    private void Send(SimulatedNode target)
    {
        var datagram = said.Count > 50 && simulation.Random.Below(5) == 0 ? said[simulation.Random.Below(said.Count)] : CreateDatagram();
        var member = node.Node!.Core.View.FindSession(target.Node!.Core.SelfRecord.Session);
        if (member >= 0 && datagram.CalculateSize() <= LargestMessage)
        {
            said.Add(datagram);
            Sent++;
            node.Node.Core.Messenger.Send(member, datagram);
        }
    }

    private void Ask(SimulatedNode target)
    {
        var fields = BulkRequest.Descriptor.Fields.InDeclarationOrder().Where(field => field.ContainingOneof is not null).ToArray();
        var request = new BulkRequest { Protocol = 1 };
        Set(request, fields[simulation.Random.Below(fields.Length)]);
        target.Node!.Serve(request.ToByteArray());
        target.Node.Served();
    }

    private Datagram CreateDatagram()
    {
        var fields = Datagram.Descriptor.Fields.InDeclarationOrder().Where(field => field.ContainingOneof is not null).ToArray();
        var datagram = new Datagram();
        if (simulation.Random.Below(3) == 0)
        {
            datagram.News = CreateNews();
        }

        if (datagram.News is null || simulation.Random.Below(2) == 0)
        {
            Set(datagram, fields[simulation.Random.Below(fields.Length)]);
        }

        return datagram;
    }

    /// <summary>Rows that are well formed, and wrong: of members that are there, whatever they are.</summary>
    private News CreateNews()
    {
        var news = new NewsWriter();
        for (var row = simulation.Random.Below(4); row >= 0; row--)
        {
            var about = ChooseRecord();
            var claim = (Claim)simulation.Random.Below(5);
            news.Add(about.Session, (uint)Number(), claim, (MemberStatus)simulation.Random.Below(4));
            if (claim == Claim.Joined)
            {
                news.AddRecord(about.Encoded);
            }
            else if (claim == Claim.Suspect)
            {
                news.AddReporters([(uint)Number(), (uint)Number(), (uint)Number()]);
            }
        }

        return news.Finish();
    }

    private void Set(IMessage message, FieldDescriptor field)
    {
        if (!field.IsRepeated)
        {
            field.Accessor.SetValue(message, CreateValue(field));
            return;
        }

        var values = (System.Collections.IList)field.Accessor.GetValue(message);
        for (var count = (int)Math.Pow(3, simulation.Random.Below(5)) - 1; count > 0; count--)
        {
            values.Add(CreateValue(field));
        }
    }

    private object CreateValue(FieldDescriptor field)
    {
        switch (field.FieldType)
        {
            case FieldType.Message:
                var inner = field.MessageType.Parser.ParseFrom([]);
                foreach (var part in field.MessageType.Fields.InDeclarationOrder())
                {
                    Set(inner, part);
                }

                return inner;
            case FieldType.Bytes:
                return CreateBytes();
            case FieldType.Bool:
                return simulation.Random.Below(2) == 0;
            case FieldType.Enum:
                return simulation.Random.Below(6);
            case FieldType.UInt64 or FieldType.Fixed64:
                return Number();
            default:
                return (uint)Number();
        }
    }

    private ByteString CreateBytes()
    {
        var held = simulation.Nodes[simulation.Random.Below(simulation.Nodes.Count)].Held;
        var key = new byte[DirectoryKey.Size];
        if (held.Count > 0)
        {
            held[simulation.Random.Below(held.Count)].WriteBytes(key);
        }

        return simulation.Random.Below(5) switch
        {
            0 => ByteString.Empty,
            1 => ChooseRecord().Encoded,
            2 => ByteString.CopyFrom(new byte[simulation.Random.Below(300)]),
            _ => ByteString.CopyFrom(key),
        };
    }

    private ulong Number() => simulation.Random.Below(3) switch
    {
        0 => Extremes[simulation.Random.Below(Extremes.Length)],
        1 => ChooseRecord().Session,
        _ => (ulong)simulation.Random.Below(20),
    };

    private Membership.MemberRecord ChooseRecord()
    {
        var about = simulation.Nodes[simulation.Random.Below(simulation.Nodes.Count)];
        return about.Node!.Core.SelfRecord;
    }
}
