namespace Peili.Overlay.ColdStart;

/// <summary>
/// What a tracker knows of one blob's fetch, and how it gives out the roles: origins fetch from upstream, and all others form a tree below
/// them and below those that hold the blob. Times are the member's ticks.
/// </summary>
internal sealed class Fetch(OverlayCounters counters)
{
    private readonly Dictionary<ulong, Participant> participants = [];

    // By ordinal, both.
    private readonly List<Participant> origins = [];
    private readonly List<Participant> children = [];
    private uint lastOrdinal;
    private long gatherUntil = long.MinValue / 2;
    private long escapedAt = long.MinValue / 2;
    private Participant? escaped;
    private Participant? lastJoined;
    private int finished;

    /// <summary>The last two origins that have failed in this rollout since any got beyond <c>Mark</c>; 0 for none.</summary>
    private (ulong Earlier, ulong Last, long Mark) failures;

    public int Count => participants.Count;

    public IReadOnlyList<Participant> Origins => origins;

    /// <summary>Whether a member takes part.</summary>
    public bool Has(ulong member) => participants.ContainsKey(member);

    /// <summary>Takes a member in, or finds it.</summary>
    public Participant Join(ulong member, long now, ulong zone = 0)
    {
        if (!participants.TryGetValue(member, out var participant))
        {
            failures = participants.Count == 0 ? default : failures;
            var continuesChain = lastOrdinal <= ColdStartLimits.Chain && lastJoined?.Zone == zone && lastJoined.Member != member;
            var predecessor = continuesChain ? lastJoined : null;
            participant = new Participant(member, ++lastOrdinal) { JoinedAt = now, Zone = zone, Predecessor = predecessor };
            lastJoined = participant;
            participants.Add(member, participant);
            children.Add(participant);
        }

        return participant;
    }

    /// <summary>The member has the blob, or has given up.</summary>
    public void Leave(ulong member)
    {
        if (participants.Remove(member, out var participant))
        {
            (participant.IsOrigin ? origins : children).Remove(participant);
            if (participant.IsOrigin && !origins.Exists(origin => origin.Zone == participant.Zone))
            {
                children.ForEach(static child => child.HasLostOrigin = true);
            }
        }
    }

    /// <summary>Records that an origin got no byte beyond a mark. Further attempts of the same member count once.</summary>
    public void CountFailure(ulong member, long mark) =>
        failures = (member == failures.Last ? failures.Earlier : failures.Last, member, Math.Max(failures.Mark, mark));

    /// <summary>The member has the blob.</summary>
    public void Finish(ulong member)
    {
        if (participants.TryGetValue(member, out var participant))
        {
            participant.HasFinished = true;
            finished++;
            failures = default;
            Leave(member);
        }
    }

    /// <summary>
    /// Returns the parent that keeps a chain whole after its first members have finished; null if <see cref="ChooseSources"/> decides.
    /// Nodes begin an image's layers in different orders. Those that have finished one have sent it once, and their links are full with
    /// the next.
    /// </summary>
    /// <param name="me">The child.</param>
    /// <param name="holders">How many hold the blob in the child's zone.</param>
    public ulong? FindChainEnd(Participant me, int holders)
    {
        var isOneChain = finished > 0 && holders > 0 && holders - finished <= 1 && escaped is null;
        return isOneChain && me.Predecessor is { } before && (before.HasFinished || children.Contains(before)) ? before.Member : null;
    }

    /// <summary>Gives a member its role.</summary>
    /// <param name="me">Who asks.</param>
    /// <param name="question">What it asks.</param>
    /// <param name="holders">How many other members hold the blob.</param>
    /// <param name="now">In ticks.</param>
    public FetchRole Decide(Participant me, in RoleQuestion question, HolderCount holders, long now)
    {
        // Heard first: who asks does not lapse.
        me.HeardAt = now;
        Lapse(now);
        var isRepeated = me.IsOrigin && me.Request == question.Request && question.Reason != QuestionReason.SourceLost;
        me.Mark = question.Offset;
        me.Request = question.Request;
        me.InZoneOnly = question.InZoneOnly;
        if (isRepeated)
        {
            return FetchRole.Origin;
        }

        if (question.Reason == QuestionReason.Escape)
        {
            return Escape(me, now);
        }

        if (failures.Earlier != 0 && !HasHolder(me, holders))
        {
            return FetchRole.Denied;
        }

        if (question.IsSmall)
        {
            return DecideSmall(me, holders, now);
        }

        if (HasHolder(me, holders) || HasOriginFor(me, question))
        {
            SetOrigin(me, false);
            return FetchRole.Child;
        }

        if (question.Reason == QuestionReason.SourceLost && question.Offset > 0 && !me.IsOrigin)
        {
            return Gather(me, now);
        }

        return !me.IsOrigin && question.Load > 0 && now - me.JoinedAt < ColdStartLimits.LoadedWait.Ticks ? FetchRole.Wait : MakeOrigin(me);
    }

    /// <summary>
    /// Returns true if a member has to wait for a small blob that others hold. Each holder in its zone serves one wave at a time. Into a
    /// zone without a holder, one member fetches the blob for all.
    /// </summary>
    public bool IsWaveFull(Participant me, int holdersInZone, long now)
    {
        var told = children.Count(child =>
            child.Zone == me.Zone && child.ToldAt != 0 && now - child.ToldAt < ColdStartLimits.WavePatience.Ticks);
        return holdersInZone > 0
            ? told >= holdersInZone * (long)ColdStartLimits.Wave
            : told > 0 || origins.Exists(origin => origin != me && origin.Zone == me.Zone);
    }

    /// <summary>Returns the members that wait for a small blob, in the order of their first requests.</summary>
    public List<Participant> FindWaiting() => children.FindAll(static child => child.Waiting is not null);

    /// <summary>
    /// Chooses the sources of a child: its parent, the parent's neighbours, and the root as the last resort. If a parent dies, its two children go to different
    /// neighbours. The first <see cref="ColdStartLimits.Chain"/> members form a chain, in which each link carries the blob once. The others form a tree at the end of
    /// the chain, with <see cref="ColdStartLimits.PlannedChildren"/> each. Holders come before all members; the tracker chooses them.
    /// </summary>
    /// <param name="me">The child.</param>
    /// <param name="holders">How many hold the blob in the child's zone.</param>
    /// <param name="isUsable">Whether a member can be asked at all.</param>
    /// <param name="sources">Filled; what is left over is not.</param>
    /// <returns>How many there are; none, when its place is below a holder.</returns>
    /// <remarks>Each zone has its own tree. Without an origin or holder there, its first child is the gateway to other zones.</remarks>
    public int ChooseSources(Participant me, int holders, Func<ulong, bool> isUsable, Span<ulong> sources)
    {
        var roots = origins.FindAll(origin => origin.Zone == me.Zone);
        if (holders > 0 || roots.Exists(root => !root.IsDemoted && isUsable(root.Member)))
        {
            roots.RemoveAll(root => root.IsDemoted || !isUsable(root.Member));
        }

        var members = children.FindAll(child => child.Zone == me.Zone);
        if (roots.Count > 0 || holders > 0 || members.Find(child => child == me || isUsable(child.Member)) is not { } gateway)
        {
            return ChooseInTree(me, roots, members, holders, isUsable, sources);
        }

        members.Remove(gateway);
        var found = gateway == me ? 0 : ChooseInTree(me, [gateway], members, 0, isUsable, sources);

        // The gateways form a chain. Otherwise the origin's link would be shared by all zones.
        var previous = children.TakeWhile(child => child != gateway)
            .Where(child => isUsable(child.Member) && !origins.Exists(origin => origin.Zone == child.Zone))
            .DistinctBy(child => child.Zone).TakeLast(gateway == me ? 1 : 0);
        foreach (var source in previous.Concat(origins.Where(origin => isUsable(origin.Member))).Take(sources.Length - found))
        {
            sources[found++] = source.Member;
        }

        return found;
    }

    private static int ChooseInTree(
        Participant me, List<Participant> roots, List<Participant> members, int holders, Func<ulong, bool> isUsable, Span<ulong> sources)
    {
        var rank = members.FindIndex(member => member.Ordinal >= me.Ordinal) is >= 0 and var index ? index : members.Count;
        var inTree = Math.Max(0, rank - (ColdStartLimits.Chain * ((long)holders + roots.Count)));
        var place = (int)(rank - inTree + (inTree / ColdStartLimits.PlannedChildren) - holders);
        if (place < 0)
        {
            return 0;
        }

        var found = 0;
        var root = roots.Find(origin => origin != me && isUsable(origin.Member));
        var wanted = sources.Length - (root is null ? 0 : 1);

        // Otherwise both would go to the same one, which then has four while others have two.
        var step = 1 + (int)(inTree % ColdStartLimits.PlannedChildren);
        for (var at = Math.Min(place - roots.Count, rank - 1); at >= 0 && found < wanted; at -= step)
        {
            if (isUsable(members[at].Member))
            {
                sources[found++] = members[at].Member;
            }
        }

        // Below the first origins, any of them will do; they take turns.
        for (var at = 0; at < roots.Count && found < wanted && place < roots.Count; at++)
        {
            var origin = roots[(place + at) % roots.Count];
            if (origin != me && origin != root && isUsable(origin.Member))
            {
                sources[found++] = origin.Member;
            }
        }

        if (root is not null)
        {
            sources[found++] = root.Member;
        }

        return found;
    }

    /// <summary>An origin says how far it is; or says for the first time that it is one.</summary>
    public void Report(ulong member, long mark, long now, ulong zone = 0)
    {
        var participant = Join(member, now, zone);
        participant.Mark = Math.Max(participant.Mark, mark);
        failures = mark > failures.Mark ? default : failures;
        SetOrigin(participant, true);
        participant.HeardAt = now;
    }

    /// <summary>Ends a lease after half its time if a member has lost that origin too. Its pull cannot wait for all of it.</summary>
    public void DropFailedOrigins(Func<ulong, bool> hasFailed, long now)
    {
        var silentSince = now - (ColdStartLimits.Lease.Ticks / 2);
        foreach (var origin in origins.FindAll(origin => origin.HeardAt < silentSince && hasFailed(origin.Member)))
        {
            Leave(origin.Member);
        }
    }

    /// <summary>Plans no chain below the origins that a member has left. The new origin would have to feed that chain too.</summary>
    public void DemoteOrigins(Func<ulong, bool> isAvoided)
    {
        foreach (var origin in origins)
        {
            origin.IsDemoted |= isAvoided(origin.Member);
        }
    }

    /// <summary>Forgets origins whose lease is over, and children that have been silent for long.</summary>
    public void Lapse(long now)
    {
        for (var at = origins.Count - 1; at >= 0; at--)
        {
            if (now - origins[at].HeardAt > ColdStartLimits.Lease.Ticks)
            {
                counters.LeasesExpired++;
                Leave(origins[at].Member);
            }
        }

        for (var at = children.Count - 1; at >= 0; at--)
        {
            if (now - children[at].HeardAt > ColdStartLimits.ForgetChild.Ticks)
            {
                Leave(children[at].Member);
            }
        }
    }

    private static bool IsPreferred(in RoleQuestion question, Participant origin) =>
        (question.Reason == QuestionReason.First && question.Offset > 0 && origin.Mark == 0)
        || question.Offset - origin.Mark > ColdStartLimits.MaxLead;

    private static bool HasHolder(Participant me, HolderCount holders) => (me.InZoneOnly ? holders.InZone : holders.All) > 0;

    private static bool CanFollow(Participant me, Participant origin) => origin != me && (!me.InZoneOnly || origin.Zone == me.Zone);

    private bool HasOriginFor(Participant me, in RoleQuestion question)
    {
        foreach (var origin in origins)
        {
            if (CanFollow(me, origin) && !IsPreferred(question, origin))
            {
                return true;
            }
        }

        return false;
    }

    private FetchRole DecideSmall(Participant me, HolderCount holders, long now)
    {
        SetOrigin(me, false);
        if (HasHolder(me, holders))
        {
            me.ToldAt = 0;
            if (IsWaveFull(me, holders.InZone, now))
            {
                return FetchRole.Wait;
            }

            me.ToldAt = now;
            return FetchRole.Child;
        }

        return origins.Exists(origin => CanFollow(me, origin)) ? FetchRole.Wait : MakeOrigin(me);
    }

    private FetchRole Escape(Participant me, long now)
    {
        var isAfterTakeover = me.HasLostOrigin && origins.Count > 0;
        me.HasLostOrigin = false;
        if (isAfterTakeover || now - escapedAt < ColdStartLimits.EscapeEvery.Ticks || HasEscapedInVain())
        {
            return FetchRole.Denied;
        }

        escapedAt = now;
        escaped = me;
        foreach (var origin in origins)
        {
            origin.MarkBefore = origin.Mark;
        }

        return MakeOrigin(me);
    }

    /// <summary>Whether who left a slow origin last gets hardly more: then upstream is what is slow, and one more origin makes it slower for all.</summary>
    private bool HasEscapedInVain()
    {
        var gained = escaped is not null && origins.Contains(escaped) ? escaped.Mark - escaped.MarkBefore : 0;
        return gained > 0 && origins.Exists(origin => origin != escaped && gained < (origin.Mark - origin.MarkBefore) * ColdStartLimits.EscapeGain);
    }

    /// <summary>The origin is gone: of those that lost it, the one that has most goes on. All are given a moment to say how much they have.</summary>
    private FetchRole Gather(Participant me, long now)
    {
        me.LostAt = now;
        if (now - gatherUntil > ColdStartLimits.GatherStale.Ticks)
        {
            gatherUntil = now + ColdStartLimits.Gather.Ticks;
        }

        if (now < gatherUntil)
        {
            return FetchRole.Wait;
        }

        foreach (var other in children)
        {
            if (other.LostAt != 0 && now - other.LostAt < ColdStartLimits.GatherStale.Ticks && other.Mark > me.Mark)
            {
                return FetchRole.Wait;
            }
        }

        return MakeOrigin(me);
    }

    private FetchRole MakeOrigin(Participant me)
    {
        SetOrigin(me, true);
        me.LostAt = 0;
        return FetchRole.Origin;
    }

    private void SetOrigin(Participant participant, bool isOrigin)
    {
        if (participant.IsOrigin != isOrigin)
        {
            (isOrigin ? children : origins).Remove(participant);
            participant.IsOrigin = isOrigin;
            participant.MarkBefore = participant.Mark;
            var list = isOrigin ? origins : children;
            var at = list.FindIndex(other => other.Ordinal > participant.Ordinal);
            list.Insert(at < 0 ? list.Count : at, participant);
        }
    }
}
