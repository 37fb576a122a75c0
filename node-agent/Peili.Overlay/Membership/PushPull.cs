using Google.Protobuf;
using Peili.Overlay.Core;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>
/// Push-pull: two members whose views differ exchange the buckets that differ. Every probe and its answer carry the hash of the
/// sender's view, so that agreement costs four bytes and no exchange at all.
/// </summary>
internal sealed class PushPull(
    TimerQueue timers,
    Choice choice,
    MemberView view,
    MemberTable members,
    FailureDetector detector,
    TcpProbe tcp,
    LocalMember local,
    NewsIntake intake,
    Dissemination dissemination,
    Messenger messenger,
    SharedMemory memory,
    OverlayCounters counters)
{
    /// <summary>A merge that changes more than this is no straggling news.</summary>
    private const int ManyChanges = 16;

    /// <summary>Contradictions that one exchange follows up by asking the members themselves.</summary>
    private const int MostDoubts = 16;

    private bool isSyncing;
    private long nextSync;

    /// <summary>When this view was last the same as another member's, or was exchanged with one.</summary>
    private long lastAgreement;

    /// <summary>The last exchange showed more than news on its way: go on at full pace.</summary>
    private bool foundMany;

    public void CompareViews(int peer, uint hash)
    {
        if (hash == view.Hash && !intake.LacksMembers)
        {
            lastAgreement = timers.Now;
            return;
        }

        if (isSyncing || timers.Now < nextSync || !view[peer].IsLive)
        {
            return;
        }

        // While news is on its way views differ for a moment; only a difference that lasts is worth an exchange.
        nextSync = timers.Now + Timing.SyncWhileDifferent.Ticks;
        var hasRecentNews = timers.Now - dissemination.LastNews < Dissemination.OnItsWay;
        if (hasRecentNews && timers.Now - lastAgreement < Timing.SyncWhileNews.Ticks && !foundMany)
        {
            return;
        }

        // Probes go round among neighbours; a difference that is large needs to be carried further.
        Sync(foundMany ? view.Choose(choice, view.Self, default(LiveMembers)) : peer);
    }

    private void Sync(int peer)
    {
        counters.Syncs++;
        lastAgreement = timers.Now;
        isSyncing = true;
        intake.LacksMembers = false;
        var session = view[peer].Session;
        var request = new SyncRequest
        {
            Record = view.SelfRecord.Encoded,
            Incarnation = view[view.Self].Incarnation,
            Status = (uint)view[view.Self].Status,
        };
        for (var bucket = 0; bucket < MemberView.Buckets; bucket++)
        {
            request.BucketHash.Add(view.BucketHash(bucket));
        }

        messenger.Call(view[peer].Record.Address, new BulkRequest { Sync = request }, Timing.SyncTimeout, reply =>
        {
            isSyncing = false;
            if (reply?.Sync is { Busy: false } answer && view[peer].Record is not null && view[peer].Session == session)
            {
                Merge(answer, peer);
            }
        });
    }

    public SyncReply AnswerBusy()
    {
        var reply = new SyncReply { Busy = true };
        for (var count = 0; count < 3; count++)
        {
            var other = view.Choose(choice, view.Self, default(LiveMembers));
            if (other >= 0)
            {
                reply.Instead.Add(view[other].Record.Encoded);
            }
        }

        return reply;
    }

    public SyncReply AnswerSync(SyncRequest request)
    {
        var reply = new SyncReply { Record = view.SelfRecord.Encoded };
        var everything = request.BucketHash.Count == 0;
        var differs = new bool[MemberView.Buckets];
        for (var bucket = 0; bucket < MemberView.Buckets; bucket++)
        {
            differs[bucket] = everything || request.BucketHash[bucket] != view.BucketHash(bucket);
            if (differs[bucket] && !everything)
            {
                reply.Bucket.Add((uint)bucket);
            }
        }

        var states = new List<byte>();
        for (var member = 0; member < view.End; member++)
        {
            ref var entry = ref view[member];
            if (entry.Record is null || !differs[MemberView.BucketOf(entry.NameHash)] || (everything && !entry.IsLive))
            {
                continue;
            }

            reply.Session.Add(entry.Session);
            reply.Incarnation.Add(entry.Incarnation);
            states.Add((byte)((byte)entry.State | ((byte)entry.Status << 4)));
            if (everything)
            {
                reply.RowRecord.Add(entry.Record.Encoded);
            }
        }

        reply.State = ByteString.CopyFrom([.. states]);
        if (memory.TryRead(request.Record, out var asker) && request.Status <= (uint)MemberStatus.Returning)
        {
            members.ApplyJoined(asker!, request.Incarnation, (MemberStatus)request.Status);
        }

        return reply;
    }

    public FetchReply AnswerFetch(FetchRequest request)
    {
        if (request.News is not null)
        {
            dissemination.IsMergingMany = request.News.Session.Count > ManyChanges;
            intake.ApplyNews(request.News, -1);
            dissemination.IsMergingMany = false;
        }

        var reply = new FetchReply();
        var named = new HashSet<int>();
        foreach (var session in request.Session)
        {
            var member = view.FindSession(session);
            if (member >= 0 && named.Add(member))
            {
                reply.Record.Add(view[member].Record.Encoded);
            }
        }

        return reply;
    }

    /// <summary>Takes the other's rows, and gives back what it lacks.</summary>
    public void Merge(SyncReply answer, int peer)
    {
        var rows = Math.Min(Math.Min(answer.Session.Count, Limits.BulkRows), Math.Min(answer.Incarnation.Count, answer.State.Length));
        var merge = new SyncMerge(answer.Session, answer.Bucket);
        dissemination.IsMergingMany = true;
        for (var row = 0; row < rows; row++)
        {
            var state = (MemberState)(answer.State[row] & 15);
            var status = (MemberStatus)(answer.State[row] >> 4);
            if (state <= MemberState.Left && status <= MemberStatus.Returning && answer.Session[row] != 0)
            {
                var record = row < answer.RowRecord.Count ? answer.RowRecord[row] : null;
                MergeRow(merge, answer.Session[row], answer.Incarnation[row], state, status, record, peer);
            }
        }

        dissemination.IsMergingMany = false;
        foundMany = merge.Changes + merge.Unknown.Count > ManyChanges;
        if (peer >= 0)
        {
            GiveBack(merge, peer);
        }
    }

    private void MergeRow(SyncMerge merge, ulong session, uint incarnation, MemberState state, MemberStatus status, ByteString? encoded, int peer)
    {
        var member = view.FindSession(session);
        var lives = state is MemberState.Alive or MemberState.Suspect;
        if (member < 0)
        {
            if (lives && encoded is null)
            {
                merge.Unknown.Add(session);
                merge.Rows.Add((session, incarnation, status));
            }
            else if (lives && memory.TryRead(encoded!, out var record) && record!.Session == session)
            {
                merge.Changes++;
                members.ApplyJoined(record, incarnation, status);
            }

            return;
        }

        ref var entry = ref view[member];
        if (member == view.Self)
        {
            local.Refute(lives ? Claim.Alive : Claim.Dead, incarnation, -1);
        }
        else if (incarnation < entry.Incarnation || MemberTable.IsImplausible(incarnation, entry.Incarnation))
        {
            merge.Newer.Add(member);
        }
        else if (lives && incarnation > entry.Incarnation)
        {
            merge.Changes++;
            members.Change(member, incarnation, MemberState.Alive, MemberTable.KeepPlace(entry, status), withRecord: false);
        }
        else if (state == MemberState.Left && entry.State != MemberState.Left && members.IsGone(member, incarnation, MemberState.Left, peer))
        {
            merge.Changes++;
            members.Change(member, incarnation, MemberState.Left, status, withRecord: false);
        }
        else if (lives != entry.IsLive && entry.State != MemberState.Left && merge.Doubts++ < MostDoubts)
        {
            Doubt(member, incarnation, overTcp: peer >= 0 && view[peer].Flags.HasFlag(MemberFlags.UdpBlocked));
        }
    }

    /// <summary>One of two views has it dead. Neither is believed: it is told, and if it lives it refutes.</summary>
    private void Doubt(int member, uint incarnation, bool overTcp)
    {
        memory.News.Add(view[member].Session, incarnation, Claim.Dead, view[member].Status);
        messenger.Send(member, new Datagram { News = memory.News.Finish() });
        if (view[member].IsLive)
        {
            detector.StartProbe(member);
        }
        else if (overTcp)
        {
            tcp.Check(member);
        }
    }

    private void GiveBack(SyncMerge merge, int peer)
    {
        var rows = new NewsWriter();
        foreach (var member in merge.Newer)
        {
            dissemination.AddRow(rows, member, withRecord: false, asSuspicion: true);
        }

        for (var member = 0; member < view.End; member++)
        {
            if (view[member].IsLive && merge.Lacks(view[member]))
            {
                dissemination.AddRow(rows, member, withRecord: true, asSuspicion: true);
            }
        }

        if (rows.Count == 0 && merge.Unknown.Count == 0)
        {
            return;
        }

        var request = new FetchRequest { News = rows.Finish() };
        request.Session.Add(merge.Unknown);
        messenger.Call(view[peer].Record.Address, new BulkRequest { Fetch = request }, Timing.SyncTimeout, reply =>
        {
            dissemination.IsMergingMany = merge.Unknown.Count > ManyChanges;
            foreach (var encoded in reply?.Fetch?.Record ?? [])
            {
                if (memory.TryRead(encoded, out var record) && merge.TryGetRow(record!.Session, out var incarnation, out var status))
                {
                    members.ApplyJoined(record, incarnation, status);
                }
            }

            dissemination.IsMergingMany = false;
        });
    }
}
