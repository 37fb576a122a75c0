namespace Peili.Overlay.Core;

/// <summary>
/// The overlay's durations; docs/performance.md has the figures. A wait for a member's response is a minimum, and grows with the
/// measured round trip (<see cref="Membership.MemberView.TimeoutOf"/>).
/// </summary>
internal static class Timing
{
    /// <summary>One member is probed each period (times the local health multiplier).</summary>
    public static readonly TimeSpan ProbePeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>A direct probe unanswered so long is tried through others.</summary>
    public static readonly TimeSpan ProbeDirect = TimeSpan.FromMilliseconds(150);

    /// <summary>And unanswered so long after that, over TCP.</summary>
    public static readonly TimeSpan ProbeIndirect = TimeSpan.FromMilliseconds(150);

    /// <summary>What a TCP probe gets until the verdict: three round trips and a handshake's CPU.</summary>
    public static readonly TimeSpan ProbeTcp = TimeSpan.FromMilliseconds(200);

    /// <summary>The bound of a TCP probe that no verdict waits for.</summary>
    public static readonly TimeSpan TcpCheck = TimeSpan.FromSeconds(2);

    /// <summary>The same bound for a member that has had a long stall within this time. It outlasts the timeout of a handshake.</summary>
    public static readonly TimeSpan TcpCheckWhileStarved = TimeSpan.FromSeconds(20);

    /// <summary>The time that the first tracker gets for a list of holders, before all three get twice as long.</summary>
    public static readonly TimeSpan FirstList = TimeSpan.FromMilliseconds(300);

    /// <summary>Added to <see cref="FirstList"/> for each live member: about the CPU time of a handshake.</summary>
    public static readonly TimeSpan FirstListPerMember = TimeSpan.FromMilliseconds(20);

    /// <summary>The bound of their sum.</summary>
    public static readonly TimeSpan LongestFirstList = TimeSpan.FromMilliseconds(1600);

    /// <summary>The bound of a list of holders. It outlasts both rounds of calls.</summary>
    public static readonly TimeSpan HolderList = TimeSpan.FromSeconds(5);

    /// <summary>How soon a member that answered through others only is probed again directly.</summary>
    public static readonly TimeSpan ProbeAgain = TimeSpan.FromSeconds(1);

    /// <summary>News goes out at this pace while there is any; the first, after a silence, at once.</summary>
    public static readonly TimeSpan GossipPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>What comes in together goes out together.</summary>
    public static readonly TimeSpan GossipGather = TimeSpan.FromMilliseconds(20);

    /// <summary>The shortest suspicion, up to 1,000 members: longer than the 3 s for which a busy node stalls.</summary>
    public static readonly TimeSpan ShortestSuspicion = TimeSpan.FromSeconds(3.75);

    /// <summary>A suspicion that nobody confirms lasts this many times the shortest.</summary>
    public const int LongestSuspicionFactor = 4;

    /// <summary>A suspect whose time is over is asked once more and gets this long.</summary>
    public static readonly TimeSpan LastWord = TimeSpan.FromMilliseconds(200);

    /// <summary>Whoever one member says is gone is asked, and gets this long: a gossip round must not wait for it.</summary>
    public static readonly TimeSpan GoneCheck = TimeSpan.FromMilliseconds(100);

    /// <summary>A timer later than this means that the process did not run.</summary>
    public static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(100);

    public static readonly TimeSpan Housekeeping = TimeSpan.FromSeconds(1);

    /// <summary>Each member tries one dead member so often.</summary>
    public static readonly TimeSpan DeadRetry = TimeSpan.FromSeconds(5);

    /// <summary>The dead are remembered, and tried, so long; the departed much shorter.</summary>
    public static readonly TimeSpan ForgetDead = TimeSpan.FromHours(24);

    public static readonly TimeSpan ForgetLeft = TimeSpan.FromSeconds(60);

    public static readonly TimeSpan SyncWhileDifferent = TimeSpan.FromSeconds(1);

    /// <summary>While a difference may be news still on its way.</summary>
    public static readonly TimeSpan SyncWhileNews = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A joining member asks the next seed if the last one has not answered within this time.</summary>
    public static readonly TimeSpan JoinNextSeed = TimeSpan.FromSeconds(1);

    /// <summary>It still takes a slow seed's answer so long. Another call would cost both of them another handshake.</summary>
    public static readonly TimeSpan JoinAnswer = TimeSpan.FromSeconds(30);

    /// <summary>A member whose seeds are silent so long after its start works alone until one answers.</summary>
    public static readonly TimeSpan JoinAlone = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan JoinFirstRetry = TimeSpan.FromMilliseconds(500);

    public static readonly TimeSpan JoinLongestRetry = TimeSpan.FromSeconds(10);

    /// <summary>A member that is not alone still asks a seed it does not know so often.</summary>
    public static readonly TimeSpan SeedCheck = TimeSpan.FromSeconds(60);

    public static readonly TimeSpan TwinCheck = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan LongestHedge = TimeSpan.FromMilliseconds(3);

    public static readonly TimeSpan ShortestHedge = TimeSpan.FromMilliseconds(1);

    /// <summary>After this the trackers have had their chance.</summary>
    public static readonly TimeSpan LookupTrackers = TimeSpan.FromMilliseconds(10);

    /// <summary>Members that are asked directly get this long, twice. In one rack a lookup thus ends within 18 ms.</summary>
    public static readonly TimeSpan LookupDirect = TimeSpan.FromMilliseconds(4);

    /// <summary>
    /// The wait for trackers of which none has responded. The network may be slower than measured: this covers a round trip between
    /// continents.
    /// </summary>
    public static readonly TimeSpan LookupSilence = TimeSpan.FromMilliseconds(500);

    /// <summary>A member that joined or returned has reached all its trackers after this: views converge, then it announces.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(15);

    /// <summary>First retry of an announcement; each later one waits four times as long.</summary>
    public static readonly TimeSpan AnnounceRetry = TimeSpan.FromMilliseconds(4);

    /// <summary>The longest pause between two retries: a tracker that was cut off catches up within this time.</summary>
    public static readonly TimeSpan AnnounceLongestRetry = TimeSpan.FromSeconds(2);

    public const int AnnounceAttempts = 14;

    /// <summary>New trackers are told within this time while two old ones live, else within the next one.</summary>
    public static readonly TimeSpan Spread = TimeSpan.FromSeconds(5);

    /// <summary>Many keys of a member that nobody knew: its neighbours may have started with it, and want them now.</summary>
    public static readonly TimeSpan SpreadFirst = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan SpreadUrgent = TimeSpan.FromMilliseconds(200);

    /// <summary>So long are withdrawals remembered, and no longer are records of a slot no longer tracked: it hears of none.</summary>
    public static readonly TimeSpan Tombstone = TimeSpan.FromSeconds(60);

    /// <summary>A dead member's records are kept so long.</summary>
    public static readonly TimeSpan KeepHidden = TimeSpan.FromMinutes(5);

    /// <summary>Records of a member's former start stay good so long after its restart: the blobs outlive the agent.</summary>
    public static readonly TimeSpan KeepFormerEpoch = TimeSpan.FromSeconds(60);

    /// <summary>Owners renew the records at all their trackers once in this many steps of <see cref="SliceStep"/>: ten minutes.</summary>
    public const int SliceSteps = 60;

    public static readonly TimeSpan SliceStep = TimeSpan.FromSeconds(10);

    /// <summary>A tracker removes records that their owner has not renewed for so long: two renewals may be lost.</summary>
    public static readonly TimeSpan RecordLease = TimeSpan.FromMinutes(25);

    /// <summary>After a member was taken for dead it confirms its slices in this many steps.</summary>
    public const int ConfirmSteps = 20;

    public static readonly TimeSpan ConfirmStep = TimeSpan.FromMilliseconds(250);

    /// <summary>A new tracker's slot is cold so long: the owners hear of the change, and announce within <see cref="Spread"/>.</summary>
    public static readonly TimeSpan Cold = TimeSpan.FromSeconds(10);
}
