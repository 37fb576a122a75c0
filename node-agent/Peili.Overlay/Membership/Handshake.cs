using Google.Protobuf;
using Peili.Overlay.Core;
using Peili.Overlay.Security;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>
/// Who is this? A session that is not known gets a cookie, and a place in the view only once it has brought that cookie back; whoever was meant and
/// is not here any more is said to be gone.
/// </summary>
internal sealed class Handshake(
    Cookies cookies,
    PacketSeal seal,
    TimerQueue timers,
    MemberView view,
    MemberTable table,
    FailureDetector detector,
    Dissemination dissemination,
    Messenger messenger,
    SharedMemory memory)
{
    private const int ChallengesPerSecond = 200;

    /// <summary>A challenge answers a packet that we sent at most this many packets ago.</summary>
    private const ulong ChallengeAge = 4096;

    private const int DeathsToldPerSecond = 20;

    /// <summary>Introductions opened without proof: those of members that began under a key since taken out.</summary>
    private readonly Allowance unproven = new(ChallengesPerSecond, perAddress: 8);
    private readonly Allowance challenges = new(ChallengesPerSecond, perAddress: 50);
    private readonly AddressSet members = new();
    private int deathsToTell = DeathsToldPerSecond;

    /// <summary>A second has passed.</summary>
    public void Renew()
    {
        members.Clear();
        for (var member = 0; member < view.End; member++)
        {
            if (view[member].Record is { } record)
            {
                members.Add(record.Address);
            }
        }

        unproven.Renew();
        challenges.Renew();
        deathsToTell = DeathsToldPerSecond;
    }

    /// <summary>A session we do not know gets a cookie, and a place in the view only once it has brought that cookie back.</summary>
    public DropReason? AcceptStranger(in PacketHeader header, ReadOnlySpan<byte> packet, in PeerAddress from)
    {
        if (!header.IsIntroduction)
        {
            // Its key cannot even be derived without the name.
            ChallengeStranger(header, from);
            return DropReason.UnknownSession;
        }

        if ((!seal.IsProven(header) && !unproven.TryTake(from, members.MayContain(from)))
            || !seal.TryOpen(header, header.Introduced, packet, memory.Opened, out var length))
        {
            return DropReason.Forged;
        }

        if (!WireReader.TryParse(Datagram.Parser, memory.Opened.AsSpan(0, length), out var datagram))
        {
            return DropReason.Invalid;
        }

        if (header.To == view.SelfRecord.Session && datagram.BodyCase == Datagram.BodyOneofCase.Challenge)
        {
            return AnswerChallenge(header.From, datagram.Challenge, from);
        }

        if (header.To != view.SelfRecord.Session || datagram.BodyCase != Datagram.BodyOneofCase.Hello)
        {
            ChallengeStranger(header, from);
            return DropReason.UnknownSession;
        }

        return Welcome(header, datagram.Hello, from);
    }

    private void ChallengeStranger(in PacketHeader header, in PeerAddress from)
    {
        if (!challenges.TryTake(from, members.MayContain(from)))
        {
            return;
        }

        Span<byte> cookie = stackalloc byte[Cookies.Size];
        cookies.Make(from, header.From, timers.Now, cookie);
        var challenge = new Challenge { Counter = header.Counter, Cookie = ByteString.CopyFrom(cookie) };
        messenger.Introduce(from, header.From, new Datagram { Challenge = challenge });
    }

    public DropReason? AnswerChallenge(ulong session, Challenge challenge, in PeerAddress from)
    {
        // Our session and a counter just used: nobody could have recorded this challenge before we asked for it.
        if (challenge.Counter > messenger.SendCounter || challenge.Counter + ChallengeAge < messenger.SendCounter || challenge.Cookie.Length != Cookies.Size)
        {
            return DropReason.Replayed;
        }

        var hello = new Hello
        {
            Cookie = challenge.Cookie,
            Record = view.SelfRecord.Encoded,
            Incarnation = view[view.Self].Incarnation,
            Status = (uint)view[view.Self].Status,
        };
        messenger.Introduce(from, session, new Datagram { Hello = hello });
        return null;
    }

    private DropReason? Welcome(in PacketHeader header, Hello hello, in PeerAddress from)
    {
        if (!cookies.IsValid(from, header.From, timers.Now, hello.Cookie.Span))
        {
            return DropReason.Replayed;
        }

        if (!memory.TryRead(hello.Record, out var record) || record!.BootId != header.Introduced.BootId
            || !record.NameBytes.AsSpan().SequenceEqual(header.Name) || hello.Status > (uint)MemberStatus.Returning)
        {
            return DropReason.Invalid;
        }

        table.ApplyJoined(record, hello.Incarnation, (MemberStatus)hello.Status);
        var sender = view.FindSession(record.Session);
        if (sender < 0)
        {
            // A newer start of that name is known: whoever knows a higher epoch says so. (Or the view is full.)
            AnswerFormer(from, header.From, view.FindName(record.NameHash));
            return null;
        }

        view[sender].Replay.Mark(header.Counter);
        messenger.Send(sender, new Datagram { Identity = CreateIdentity(0, 0) });
        return null;
    }

    /// <summary>Its record in any case, though it be long dead: without the epoch in it the newcomer could not jump above.</summary>
    private void AnswerFormer(in PeerAddress address, ulong session, int member)
    {
        if (member >= 0)
        {
            ref var former = ref view[member];
            memory.News.Add(former.Session, former.Incarnation, Claim.Joined, former.Status);
            memory.News.AddRecord(former.Record.Encoded);
            messenger.SendEncoded(address, session, messenger.Encode(new Datagram { News = memory.News.Finish() }), isIntroduction: false);
        }
    }

    public void TellDeath(int member)
    {
        if (deathsToTell > 0)
        {
            deathsToTell--;
            dissemination.Tell(member, member);
        }
    }

    /// <summary>Answers a packet for somebody else at our address, an earlier start of ours included, so that the sender need not wait.</summary>
    public void SayNotMe(int sender, ulong wanted, ReadOnlySpan<byte> opened, in PeerAddress from)
    {
        if (!WireReader.TryParse(Datagram.Parser, opened, out var datagram) || datagram.Ping is null || !challenges.TryTake(from, members.MayContain(from)))
        {
            return;
        }

        messenger.Send(sender, new Datagram { Identity = CreateIdentity(wanted, datagram.Ping.Number) });
    }

    private Identity CreateIdentity(ulong wanted, uint number) => new()
    {
        Wanted = wanted,
        Number = number,
        Record = view.SelfRecord.Encoded,
        Incarnation = view[view.Self].Incarnation,
        Status = (uint)view[view.Self].Status,
    };

    public bool HandleIdentity(int sender, Identity identity, in PeerAddress from)
    {
        if (!memory.TryRead(identity.Record, out var record) || record!.Session != view[sender].Session
            || identity.Status > (uint)MemberStatus.Returning)
        {
            return false;
        }

        detector.EndProbe(identity.Number);
        table.ApplyAlive(sender, identity.Incarnation, (MemberStatus)identity.Status, sender);
        var wanted = view.FindSession(identity.Wanted);
        if (wanted >= 0 && wanted != sender && wanted != view.Self && view[wanted].IsLive && view[wanted].Record.Address == from)
        {
            table.MarkDead(wanted, view[wanted].Incarnation);
        }

        return true;
    }
}
