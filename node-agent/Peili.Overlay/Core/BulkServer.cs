using Peili.Overlay.Directory;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Core;

/// <summary>Answers bulk requests, so many at once.</summary>
internal sealed class BulkServer(MemberView view, LocalMember local, PushPull pushPull, HolderLists holders, DatagramTunnel tunnel)
{
    private int serving;

    /// <summary>Answers a request; null for one that is malformed, or too much at the moment. <see cref="End"/> follows in any case.</summary>
    public BulkReply? Serve(ReadOnlySpan<byte> body)
    {
        serving++;
        if (!local.IsActive || body.Length > Limits.Bulk || !WireReader.TryParse(BulkRequest.Parser, body, out var request)
            || !ProtocolVersion.IsUnderstood(request!.Protocol))
        {
            return null;
        }

        var reply = new BulkReply { Protocol = ProtocolVersion.Current };
        switch (request.BodyCase)
        {
            case BulkRequest.BodyOneofCase.Sync when request.Sync.BucketHash.Count is 0 or MemberView.Buckets:
                reply.Sync = serving > Limits.SyncsServed ? pushPull.AnswerBusy() : pushPull.AnswerSync(request.Sync);
                return reply;
            case BulkRequest.BodyOneofCase.Fetch
                when serving <= Limits.BulkServed && request.Fetch.Session.Count <= Limits.BulkRows && (request.Fetch.News?.Session.Count ?? 0) <= Limits.BulkRows:
                reply.Fetch = pushPull.AnswerFetch(request.Fetch);
                return reply;
            case BulkRequest.BodyOneofCase.Probe:
                reply.Probe = AnswerProbe(request.Probe);
                return reply;
            case BulkRequest.BodyOneofCase.Tunnel when request.Tunnel.Datagram.Count <= DatagramTunnel.MaxDatagrams:
                reply.Tunnel = tunnel.Serve(request.Tunnel);
                return reply;
            case BulkRequest.BodyOneofCase.Holders when request.Holders.Key.Length == DirectoryKey.Size:
                reply.Holders = holders.Answer(KeyBytes.At(request.Holders.Key, 0));
                return reply;
            default:
                return null;
        }
    }

    /// <summary>A reply has been sent, or could not be.</summary>
    public void End() => serving--;

    private ProbeReply AnswerProbe(ProbeRequest request)
    {
        if (request.Target == view.SelfRecord.Session && request.State is (uint)MemberState.Suspect or (uint)MemberState.Dead)
        {
            local.Refute(request.State == (uint)MemberState.Dead ? Claim.Dead : Claim.Suspect, request.Incarnation, -1);
        }

        var self = view[view.Self];
        return new ProbeReply { Session = self.Session, Incarnation = self.Incarnation, Status = (uint)self.Status, ViewHash = view.Hash };
    }
}
