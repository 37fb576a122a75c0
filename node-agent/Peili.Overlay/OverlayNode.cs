using Peili.Overlay.ColdStart;
using Peili.Overlay.Core;

namespace Peili.Overlay;

/// <summary>
/// One node of the overlay: knows the live members, tells them what this node has, and finds who has what. Thread-safe; nothing waits
/// but a lookup, and that for a few round trips.
/// </summary>
public sealed class OverlayNode : IOverlayReceiver, IDisposable
{
    /// <summary>1,024 ciphers are 1.3 MB: more than the peers an agent talks to within a minute.</summary>
    private const int CipherCapacity = 1024;

    private readonly Lock gate = new();
    private readonly OverlayOptions options;
    private readonly SharedMemory memory;
    private readonly bool ownsMemory;
    private readonly Alarm alarm;
    private readonly TimeProvider time;
    private readonly CancellationTokenSource stopping = new();

    /// <summary>Makes a node that does nothing before <see cref="Start"/>.</summary>
    /// <param name="options">How it takes part.</param>
    /// <param name="transport">Its only way out; give it this node as receiver before the start.</param>
    /// <param name="time">Its only clock.</param>
    /// <param name="random">Its only source of chance.</param>
    /// <exception cref="ArgumentException">The name, the zone or the version is too long or holds characters that it must not.</exception>
    public OverlayNode(OverlayOptions options, IOverlayTransport transport, TimeProvider time, IRandomSource random)
        : this(options, transport, time, random, new SharedMemory(CipherCapacity, internRecords: false))
    {
        ownsMemory = true;
    }

    internal OverlayNode(OverlayOptions options, IOverlayTransport transport, TimeProvider time, IRandomSource random, SharedMemory memory)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(time);
        if (!MemberRecord.IsName(options.Name))
        {
            throw new ArgumentException("A name has 1 to 253 visible ASCII characters", nameof(options));
        }

        if (options.Zone.Length > OverlayOptions.MaximumLabel || options.Version.Length > OverlayOptions.MaximumLabel)
        {
            throw new ArgumentException("Zone and version have at most 63 characters", nameof(options));
        }

        this.options = options;
        this.memory = memory;
        this.time = time;
        Core = new MemberCore(options, time, random, transport, memory);
        Core.Joiner.ResolveSeeds = new SeedResolver(options, Core.Joiner, RunUnlessStopped, stopping.Token).Resolve;
        alarm = new Alarm(Core, time, Wake);
    }

    /// <summary>
    /// This start's number. It may jump when others know a higher one for this name: persist it now and then, and at the end.
    /// </summary>
    public ulong Epoch => Read(static core => core.Local.Epoch);

    /// <summary>
    /// The address of another live node of this name that wins; null as it should be. Until that one is gone this node announces
    /// nothing and finds nothing.
    /// </summary>
    public PeerAddress? NameTakenBy => Read(static core => core.Local.SupersededBy?.Address);

    /// <summary>Directory records of what this node has.</summary>
    public int RecordsOwned => Read(static core => core.Publisher.Keys.Count);

    /// <summary>Directory records that this node holds for others, withdrawn ones included for a while.</summary>
    public int RecordsHeld => Read(static core => core.Tracker.Slots.RecordCount);

    /// <summary>What has happened so far.</summary>
    public OverlayCounters Counters => Read(static core => core.Counters.Copy());

    /// <summary>The last of <see cref="OverlayCounters.Faults"/>, for a log; null while there was none.</summary>
    public Exception? LastFault => Read(static core => core.LastFault);

    /// <summary>True once another member has answered a ping. Joining needs only TCP; lookups need datagrams to get through.</summary>
    public bool HasReachedPeer => Read(static core => core.Joiner.HasReachedPeer);

    internal MemberCore Core { get; }

    /// <summary>Begins to look for peers, and to answer them.</summary>
    public void Start()
    {
        lock (gate)
        {
            Core.Start();
            Arm();
        }
    }

    /// <summary>Tells some members that this node goes, who tell the others, and falls silent. Nothing is awaited.</summary>
    public void Leave()
    {
        lock (gate)
        {
            Core.Enter();
            Core.Local.Leave();

            // No timer runs from here on, so nothing else would end them.
            Core.Lookups.EndAll();
            Core.Roles.EndAll();
        }

        stopping.Cancel();
    }

    /// <summary>Tells the trackers that this node has these keys. Known ones are told anew.</summary>
    /// <param name="keys">Only what is committed here.</param>
    public void Announce(params ReadOnlySpan<DirectoryKey> keys)
    {
        using (Enter())
        {
            Core.Publisher.Announce(keys);
        }
    }

    /// <summary>Tells the trackers that this node has these keys no more. Keys that were not announced are left out.</summary>
    /// <param name="keys">The keys.</param>
    public void Withdraw(params ReadOnlySpan<DirectoryKey> keys)
    {
        using (Enter())
        {
            Core.Publisher.Withdraw(keys);
        }
    }

    /// <summary>Returns true if this node has announced a key, and has not withdrawn it.</summary>
    public bool HasAnnounced(DirectoryKey key) => Read(core => core.Publisher.Keys.Contains(key));

    /// <summary>Finds up to three holders other than this node; takes one round trip, or a few if members are silent.</summary>
    /// <param name="key">A digest or a name's hash.</param>
    /// <param name="cancellation">Ends the wait, not the lookup.</param>
    public ValueTask<LookupResult> LookupAsync(DirectoryKey key, CancellationToken cancellation) =>
        LookupAsync(key, isThorough: false, cancellation);

    /// <summary>Finds up to three holders other than this node.</summary>
    /// <param name="key">A digest or a name's hash.</param>
    /// <param name="isThorough">Also returns avoided members, and asks members directly before it reports a miss.</param>
    /// <param name="cancellation">Ends the wait, not the lookup.</param>
    public ValueTask<LookupResult> LookupAsync(DirectoryKey key, bool isThorough, CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource<LookupResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        Lookup(key, ended.SetResult, isThorough);
        return new ValueTask<LookupResult>(ended.Task.WaitAsync(cancellation));
    }

    /// <summary>Lists the holders of a key, by a call over TCP. Returns null if no tracker lists them.</summary>
    /// <param name="key">A digest or a name's hash.</param>
    /// <param name="cancellation">Ends the wait, not the call.</param>
    public async Task<HolderListing?> ListHoldersAsync(DirectoryKey key, CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource<HolderListing?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ListHolders(key, ended.SetResult);
        try
        {
            // A node that leaves hears of no call's end.
            return await ended.Task.WaitAsync(Timing.HolderList, time, cancellation);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    /// <summary>
    /// A request to this peer failed. It is not offered again to this node until it answers a TCP probe; whether it is dead is for the
    /// members to find out.
    /// </summary>
    /// <param name="name">The peer's node name.</param>
    /// <returns>False when it was avoided already, or is no live member.</returns>
    public bool ReportFailure(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        using (Enter())
        {
            return Core.Avoided.TryAdd(name);
        }
    }

    /// <summary>The names of the peers that failed and have not answered a probe since.</summary>
    public IReadOnlyList<string> GetAvoided() => Read(core => core.Avoided.Names());

    /// <summary>The names of up to 16 members that live for others, but have failed this node's probes for about half a minute.</summary>
    public IReadOnlyList<string> GetUnreachable() => Read(core => core.Unreachable.Names());

    /// <summary>Returns the measured round trip to a member, or to all members together if it has no sample yet.</summary>
    /// <param name="name">Its node name.</param>
    public RoundTripTime GetRoundTrip(string name) => Read(core => core.View.RoundTripOf(core.View.FindLive(name)));

    /// <summary>
    /// Asks for this node's part in the fetch of a blob that its containerd has begun. Ends within the patience; with nothing when no tracker
    /// could tell, and then this node goes upstream as if there were no Peili.
    /// </summary>
    /// <param name="request">The question.</param>
    /// <param name="patience">How long to wait at most, where waiting is what the answer is.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public ValueTask<RoleAssignment> AskRoleAsync(RoleQuestion request, TimeSpan patience, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(request.Offset, nameof(request));
        ArgumentOutOfRangeException.ThrowIfNegative(request.Size, nameof(request));
        var ended = new TaskCompletionSource<RoleAssignment>(TaskCreationOptions.RunContinuationsAsynchronously);
        AskRole(request, patience, ended.SetResult);
        return new ValueTask<RoleAssignment>(ended.Task.WaitAsync(cancellation));
    }

    /// <summary>Tells the trackers how far this node, an origin, is. Its lease ends two seconds after the last word, or with the blob's announcement.</summary>
    /// <param name="key">The blob.</param>
    /// <param name="phase">Whether bytes have come.</param>
    /// <param name="mark">How many.</param>
    public void ReportLease(DirectoryKey key, LeasePhase phase, long mark)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(mark);
        using (Enter())
        {
            Core.Roles.ReportLease(key, phase, mark);
        }
    }

    /// <summary>A live member by its name; null when there is none.</summary>
    /// <param name="name">A node name.</param>
    public LookupCandidate? FindMember(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Read(core => core.Candidates.Find(name));
    }

    /// <summary>Returns true if a member is known and in another zone than this node.</summary>
    public bool IsInOtherZone(string name) => Read(core => core.Candidates.Find(name) is { } member && member.Zone != core.SelfRecord.Zone);

    /// <summary>Everybody known at this moment, this node and the recently gone included.</summary>
    public IReadOnlyList<OverlayMember> GetMembers() => Read(core => core.View.ToList());

    /// <summary>How many members there are of each kind at this moment, this node and the recently gone included.</summary>
    public MemberCounts CountMembers() => Read(core => new MemberCounts(core.View));

    /// <summary>The names of the members that keep a key's records, in the order in which a role is asked for: at most three.</summary>
    /// <param name="key">The key.</param>
    public IReadOnlyList<string> GetTrackers(DirectoryKey key) => Read(core => core.Roles.TrackersOf(key));

    /// <summary>Swaps the keys: the first seals from now on, any opens.</summary>
    /// <param name="keys">The new keys. A node that started with keys refuses to go without.</param>
    /// <exception cref="ArgumentException">Keys were replaced by none, or none by keys.</exception>
    public void UpdateKeys(ClusterKeys keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        if (keys.IsEmpty != options.Keys.IsEmpty)
        {
            throw new ArgumentException("Sealing is switched on or off at a start only", nameof(keys));
        }

        lock (gate)
        {
            Core.UpdateKeys(keys);
        }
    }

    /// <summary>
    /// Has every member hear that something about this node changed: its <see cref="OverlayMember.Incarnation"/> goes up in their views,
    /// within seconds, and whoever wants to know what it is asks the node.
    /// </summary>
    public void TellOfChange()
    {
        using (Enter())
        {
            Core.Local.TellOfChange();
        }
    }

    /// <summary>Moves this node to another zone; its records are told anew.</summary>
    /// <param name="zone">The topology zone, at most 63 characters.</param>
    /// <exception cref="ArgumentException">The zone is too long.</exception>
    public void MoveTo(string zone)
    {
        ArgumentNullException.ThrowIfNull(zone);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(zone.Length, OverlayOptions.MaximumLabel, nameof(zone));
        using (Enter())
        {
            Core.Local.MoveTo(zone);
        }
    }

    /// <summary>Advertises another address, and joins again from there.</summary>
    /// <param name="address">The address at which peers now reach this node.</param>
    public void MoveTo(PeerAddress address)
    {
        using (Enter())
        {
            Core.Local.MoveTo(address);
            Core.Joiner.Rejoin();
        }
    }

    /// <inheritdoc/>
    public void Received(ReadOnlySpan<byte> datagram, in PeerAddress from)
    {
        lock (gate)
        {
            Core.Receive(datagram, from);
            Arm();
        }
    }

    /// <inheritdoc/>
    public TimeSpan RunDue()
    {
        lock (gate)
        {
            if (!stopping.IsCancellationRequested)
            {
                Core.Wake();
            }

            return alarm.WaitHere(stopping.IsCancellationRequested);
        }
    }

    /// <inheritdoc/>
    public void CallEnded(uint call, ReadOnlySpan<byte> reply)
    {
        lock (gate)
        {
            Core.EndCall(call, reply);
            Arm();
        }
    }

    /// <inheritdoc/>
    public byte[] Serve(ReadOnlySpan<byte> body)
    {
        lock (gate)
        {
            var reply = Core.Serve(body);
            Arm();
            return reply;
        }
    }

    /// <inheritdoc/>
    public void Served()
    {
        lock (gate)
        {
            Core.EndServing();
        }
    }

    /// <summary>Stops at once, without a word to anybody; <see cref="Leave"/> first to be polite.</summary>
    public void Dispose()
    {
        stopping.Cancel();
        alarm.Dispose();
        stopping.Dispose();
        if (ownsMemory)
        {
            memory.Dispose();
        }
    }

    internal void Lookup(DirectoryKey key, Action<LookupResult> done, bool isThorough = false)
    {
        using (Enter())
        {
            Core.Lookups.Begin(key, isThorough, done);
        }
    }

    internal void ListHolders(DirectoryKey key, Action<HolderListing?> done)
    {
        using (Enter())
        {
            Core.HolderLists.Begin(key, done);
        }
    }

    internal void AskRole(in RoleQuestion request, TimeSpan patience, Action<RoleAssignment> done)
    {
        using (Enter())
        {
            Core.Roles.Ask(request, patience, done);
        }
    }

    internal void Reach(string name, TimeSpan patience, Action<bool> done)
    {
        using (Enter())
        {
            Core.Tcp.Reach(name, patience, done);
        }
    }

    private void Wake()
    {
        lock (gate)
        {
            alarm.Rang();
            Core.Wake();
            Arm();
        }
    }

    private void Arm()
    {
        if (!stopping.IsCancellationRequested)
        {
            alarm.Set();
        }
    }

    private void RunUnlessStopped(Action action)
    {
        using (Enter())
        {
            if (!stopping.IsCancellationRequested)
            {
                action();
            }
        }
    }

    private T Read<T>(Func<MemberCore, T> read)
    {
        lock (gate)
        {
            return read(Core);
        }
    }

    /// <summary>Begins a call of the agent: takes the lock and reads the clock. Its end applies what changed, and sets the timer.</summary>
    private Entry Enter()
    {
        gate.Enter();
        try
        {
            Core.Enter();
            return new Entry(this);
        }
        catch
        {
            gate.Exit();
            throw;
        }
    }

    private readonly ref struct Entry(OverlayNode node)
    {
        public void Dispose()
        {
            try
            {
                node.Core.Exit();
                node.Arm();
            }
            finally
            {
                node.gate.Exit();
            }
        }
    }
}
