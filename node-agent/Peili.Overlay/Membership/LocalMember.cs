using System.Text;
using Peili.Overlay.Core;
using Peili.Overlay.Directory;
using Peili.Overlay.Security;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>What this member says and learns of itself: refutation, epochs, and others of its name.</summary>
internal sealed class LocalMember(
    OverlayOptions options,
    IRandomSource random,
    PacketSeal seal,
    TimerQueue timers,
    MemberView view,
    PlacementTable placement,
    MemberTable members,
    Dissemination dissemination,
    Confirmations confirmations,
    LocalHealth health,
    Messenger messenger,
    OverlayCounters counters)
{
    /// <summary>More jumps over a name at another address than this, and the two would leapfrog for ever.</summary>
    private const int MostJumps = 3;

    /// <summary>Far enough from the last number for whatever others believe to have heard.</summary>
    private const uint MostIncarnations = uint.MaxValue / 2;

    private string currentZone = options.Zone;
    private PeerAddress currentAddress = options.AdvertiseAddress;
    private MemberRecord? twin;
    private int jumps;
    private bool isCheckingTwin;
    private long lastRefutation;

    /// <summary>Told when a new session has begun: nothing that was announced under the last one counts.</summary>
    public Action? SessionBegan { get; set; }

    /// <summary>Told when this member takes part again, because the other one of its name is gone.</summary>
    public Action? Resumed { get; set; }

    public ulong Epoch { get; private set; }

    /// <summary>The datagram in hand says that this member is suspect or dead: its sender gets the truth with whatever answer it gets.</summary>
    public bool IsDoubted { get; set; }

    /// <summary>A member has answered a pull: this one is in.</summary>
    public bool HasJoined { get; set; }

    /// <summary>Trackers have this member's records under an earlier epoch.</summary>
    public bool IsKnownFromBefore { get; set; }

    /// <summary>Another live member has this name and a higher epoch: this one keeps still until that one is gone.</summary>
    public MemberRecord? SupersededBy { get; private set; }

    public bool HasLeft { get; private set; }

    public bool IsActive => !HasLeft && SupersededBy is null;

    /// <summary>Puts this member into the view, under an epoch above all that were persisted.</summary>
    public void Begin(ulong epoch)
    {
        Epoch = Math.Max(epoch, options.PersistedEpoch + 1);
        view.Self = view.Add(CreateRecord(), 0, MemberState.Alive, MemberStatus.Warming, timers.Now);
        members.FollowPlacement(view.Self);
    }

    /// <summary>Says goodbye to as many as news is sent to, and falls silent.</summary>
    public void Leave()
    {
        view.Set(view.Self, view[view.Self].Incarnation + 1, MemberState.Left, MemberStatus.Leaving, timers.Now);
        dissemination.PublishLast(view.Self);
        HasLeft = true;
    }

    public void Refute(Claim claim, uint incarnation, int teller)
    {
        ref var self = ref view[view.Self];
        if (MemberTable.IsImplausible(incarnation, self.Incarnation))
        {
            return; // and so does everybody else who hears it
        }

        if (self.Incarnation > MostIncarnations)
        {
            JumpAbove(Epoch); // a new session counts from 0
            return;
        }

        IsDoubted = claim is Claim.Suspect or Claim.Dead;
        if (incarnation < self.Incarnation)
        {
            if (claim == Claim.Dead && teller >= 0)
            {
                // It was told that we live, and asks what has become of our records.
                confirmations.Add(teller);
            }

            if (claim is Claim.Suspect or Claim.Dead && timers.Now - lastRefutation > Dissemination.OnItsWay)
            {
                TellOfSelf(teller);
            }

            return;
        }

        if (claim is Claim.Joined or Claim.Alive && incarnation == self.Incarnation)
        {
            return;
        }

        counters.Refutations++;
        lastRefutation = timers.Now;
        health.Worsen(claim == Claim.Suspect ? 1 : 0);
        view.Set(view.Self, incarnation + 1, MemberState.Alive, self.Status, timers.Now);
        dissemination.Publish(view.Self, withRecord: false);
        TellOfSelf(teller);
        if (claim == Claim.Dead)
        {
            confirmations.AddAll();
        }
    }

    private void TellOfSelf(int teller)
    {
        if (teller >= 0)
        {
            dissemination.Tell(teller, view.Self);
        }
    }

    public void SetStatus(MemberStatus status)
    {
        if (view[view.Self].Status != status)
        {
            Raise(status);
        }
    }

    /// <summary>Has every member hear of this one again, under a higher incarnation: what it says of itself elsewhere has changed.</summary>
    public void TellOfChange()
    {
        if (IsActive)
        {
            Raise(view[view.Self].Status);
        }
    }

    /// <summary>Tells a status under the next incarnation; of a new session, where this one's come to an end.</summary>
    private void Raise(MemberStatus status)
    {
        var incarnation = view[view.Self].Incarnation;
        view.Set(view.Self, incarnation + 1, MemberState.Alive, status, timers.Now);
        if (incarnation > MostIncarnations)
        {
            JumpAbove(Epoch);
            return;
        }

        dissemination.Publish(view.Self, withRecord: false);
    }

    /// <summary>Moves to another zone. A record never changes within a session, so a new one begins.</summary>
    public void MoveTo(string zone)
    {
        if (currentZone == zone)
        {
            return;
        }

        currentZone = zone;
        if (placement.Contains(view.Self))
        {
            placement.Remove(view.Self);
        }

        JumpAbove(Epoch);
    }

    /// <summary>Moves to another address, in a new session.</summary>
    public void MoveTo(PeerAddress address)
    {
        currentAddress = address;
        JumpAbove(Epoch);
    }

    /// <summary>
    /// Somebody else's record bears our name. An earlier start of ours with a clock ahead is jumped over; a live twin of a higher
    /// epoch wins.
    /// </summary>
    public void MeetOwnName(MemberRecord other)
    {
        var mine = view.SelfRecord;
        if (other.Session == mine.Session || (other.Epoch, other.Session).CompareTo((mine.Epoch, mine.Session)) < 0)
        {
            return;
        }

        if (other.Address == mine.Address)
        {
            JumpAbove(other.Epoch);
        }
        else if (!isCheckingTwin)
        {
            twin = other;
            CheckTwin();
        }
    }

    public void CheckTwin()
    {
        var asked = twin!;
        isCheckingTwin = true;
        messenger.Call(asked.Address, new BulkRequest { Probe = new ProbeRequest { Target = asked.Session } }, Timing.TcpCheck, reply =>
        {
            isCheckingTwin = false;
            if (reply?.Probe?.Session == asked.Session || (SupersededBy is null && jumps >= MostJumps))
            {
                SupersededBy = asked;
                timers.Add(timers.Now + Timing.TwinCheck.Ticks, TimerKind.Twin);
                return;
            }

            jumps++;
            JumpAbove(asked.Epoch);
        });
    }

    /// <summary>Begins a new session above an epoch that others know for our name.</summary>
    public void JumpAbove(ulong epoch)
    {
        var wasSuperseded = SupersededBy is not null;
        SupersededBy = null;
        Epoch = Math.Max(epoch + 1, Epoch + 1);
        view.Replace(view.Self, CreateRecord(), 0, MemberState.Alive, view[view.Self].Status, timers.Now);
        messenger.BeginSession();
        IsKnownFromBefore = true;
        members.FollowPlacement(view.Self);
        SessionBegan?.Invoke();
        dissemination.Publish(view.Self, withRecord: true);
        if (wasSuperseded)
        {
            Resumed?.Invoke();
        }
    }

    private MemberRecord CreateRecord()
    {
        var drawn = BootId.Draw(random);
        var bootId = seal.IsClear ? drawn : drawn with { Rest = seal.Keys.All[0].Prove(drawn.Session, Encoding.UTF8.GetBytes(options.Name)) };
        return MemberRecord.Create(options.Name, bootId, Epoch, currentAddress, currentZone, options.Version);
    }
}
