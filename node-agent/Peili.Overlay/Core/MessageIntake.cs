using Peili.Overlay.ColdStart;
using Peili.Overlay.Directory;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Core;

/// <summary>Dispatches decrypted datagrams to the parts of a member.</summary>
internal sealed class MessageIntake(
    MemberView view,
    LocalMember local,
    Handshake handshake,
    NewsIntake news,
    FailureDetector detector,
    PushPull pushPull,
    Tracker tracker,
    Publisher publisher,
    Lookups lookups,
    Renewals renewals,
    RoleTracker roleTracker,
    RoleClient roles)
{
    /// <summary>Returns false if the datagram is invalid.</summary>
    /// <param name="sender">The sender's row in the view.</param>
    /// <param name="datagram">The datagram.</param>
    /// <param name="from">The sender's address.</param>
    public bool Handle(int sender, Datagram datagram, in PeerAddress from)
    {
        local.IsDoubted = false;
        if (datagram.News is not null && !news.ApplyNews(datagram.News, sender))
        {
            return false;
        }

        // The news may have replaced the sender's session, or forgotten it: then its message has nobody to answer.
        if (view[sender].Record is null)
        {
            return true;
        }

        if (view[sender].State == MemberState.Dead)
        {
            handshake.TellDeath(sender);
        }

        switch (datagram.BodyCase)
        {
            case Datagram.BodyOneofCase.None:
                return datagram.News is not null;
            case Datagram.BodyOneofCase.Ping:
                detector.HandlePing(sender, datagram.Ping, local.IsDoubted);
                pushPull.CompareViews(sender, datagram.Ping.ViewHash);
                return true;
            case Datagram.BodyOneofCase.Ack:
                if (datagram.Ack.ViewHash != 0)
                {
                    pushPull.CompareViews(sender, datagram.Ack.ViewHash);
                }

                detector.HandleAck(sender, datagram.Ack);
                return true;
            case Datagram.BodyOneofCase.PingRequest:
                detector.HandlePingRequest(sender, datagram.PingRequest);
                return true;
            case Datagram.BodyOneofCase.Nack:
                detector.HandleNack(datagram.Nack);
                return true;
            case Datagram.BodyOneofCase.Identity:
                return handshake.HandleIdentity(sender, datagram.Identity, from);
            case Datagram.BodyOneofCase.Challenge:
                return handshake.AnswerChallenge(view[sender].Session, datagram.Challenge, from) is null;
            case Datagram.BodyOneofCase.Hello:
                return true; // it came twice, or news was faster
            case Datagram.BodyOneofCase.Announce:
                return tracker.HandleAnnounce(sender, datagram.Announce);
            case Datagram.BodyOneofCase.AnnounceAck:
                publisher.HandleAcknowledgement(sender, datagram.AnnounceAck);
                return true;
            case Datagram.BodyOneofCase.Lookup:
                return tracker.HandleLookup(sender, datagram.Lookup);
            case Datagram.BodyOneofCase.LookupReply:
                return lookups.HandleReply(sender, datagram.LookupReply);
            case Datagram.BodyOneofCase.Ask:
                return publisher.HandleAsk(sender, datagram.Ask);
            case Datagram.BodyOneofCase.AskReply:
                lookups.HandleDirectReply(sender, datagram.AskReply);
                return true;
            case Datagram.BodyOneofCase.SliceSummary:
                renewals.HandleSummary(sender, datagram.SliceSummary);
                return true;
            case Datagram.BodyOneofCase.SliceReply:
                renewals.HandleReply(sender, datagram.SliceReply);
                return true;
            case Datagram.BodyOneofCase.RoleRequest:
                return roleTracker.HandleRequest(sender, datagram.RoleRequest);
            case Datagram.BodyOneofCase.RoleReply:
                return roles.HandleReply(sender, datagram.RoleReply);
            case Datagram.BodyOneofCase.LeaseReport:
                return roleTracker.HandleReport(sender, datagram.LeaseReport);
            default:
                return false;
        }
    }
}
