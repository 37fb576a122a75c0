using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>
/// This agent's part in the overlay: begins once the peer listener stands, for members answer over TCP as well, and leaves
/// before that listener closes, while running transfers go on.
/// </summary>
internal sealed partial class ClusterOverlay(
    AgentOptions options,
    ClusterKeysFile keys,
    Seeds seeds,
    OverlayStateFile state,
    BulkClient bulk,
    IServer server,
    IHostApplicationLifetime lifetime,
    TimeProvider time,
    ILogger<ClusterOverlay> logger) : IOverlayHost, IDisposable
{
    /// <summary>Known peers change slowly, and a disk is not free.</summary>
    private const int PeriodsBetweenSaves = 2;

    private readonly TaskCompletionSource<OverlayNode> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _leaving = new();
    private readonly Lock _addressLock = new();
    private UdpTransport? _transport;
    private AddressWatch? _addresses;
    private long _faultsBefore;
    private readonly long[] _droppedBefore = new long[Enum.GetValues<DropReason>().Length];

    /// <summary>The node; null until it has started.</summary>
    public OverlayNode? Node => _started.Task.IsCompletedSuccessfully ? _started.Task.Result : null;

    /// <summary>Where other agents reach this one; null until the node has started.</summary>
    public IPEndPoint? AdvertisedAddress { get; private set; }

    /// <summary>The node's address as it was given or told last; null if it never was.</summary>
    public IPAddress? NodeAddress => _addresses?.Configured;

    /// <summary>The zone: what was given or told last, or else that of the last start.</summary>
    public string Zone { get; private set; } = options.Zone ?? state.Current.Zone;

    /// <summary>The number of datagrams that could not be sent.</summary>
    public long SendFailures => _transport?.SendFailures ?? 0;

    /// <summary>Every member but this node; none before it has started.</summary>
    public IEnumerable<OverlayMember> Others => (Node?.GetMembers() ?? []).Where(member => member.Name != options.NodeName);

    public Task<OverlayNode> WaitForStartAsync(CancellationToken cancellationToken) => _started.Task.WaitAsync(cancellationToken);

    /// <summary>Tells the members that this node leaves. Lookups find nobody from then on.</summary>
    public void Leave() => _leaving.Cancel();

    public void Dispose() => _leaving.Dispose();

    /// <summary>Moves to another zone, also for the next start.</summary>
    /// <exception cref="ArgumentException">The zone is too long.</exception>
    public void MoveTo(string zone)
    {
        if (Node is { } node && Zone != zone)
        {
            node.MoveTo(zone);
            Zone = zone;
            Save(node);
            LogMoved(zone);
        }
    }

    /// <summary>Advertises this address in place of the given one, which may be from before the node's last boot.</summary>
    public void MoveTo(IPAddress address)
    {
        if (Node is { } node)
        {
            lock (_addressLock)
            {
                _addresses!.Configure(address);
                FollowAddress(node);
            }
        }
    }

    /// <summary>Takes part until <paramref name="cancellationToken"/> fires.</summary>
    /// <exception cref="IOException">The UDP port cannot be had.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await ListenersStandAsync(cancellationToken);
        var listen = new IPEndPoint(options.PeerAddress.Address, PeerPort());
        _addresses = new AddressWatch(
            options.AdvertiseAddress?.Address,
            Membership.AdvertisedAddress.IsLocal,
            current => Membership.AdvertisedAddress.Find(listen.Address, current));
        AdvertisedAddress = new IPEndPoint(_addresses.Refresh(), options.AdvertiseAddress is { Port: > 0 } said ? said.Port : listen.Port);
        await using var transport = _transport = Bind(listen);
        using var node = Create(transport);
        transport.Start(node);
        node.Start();
        await using var leaving = _leaving.Token.Register(node.Leave);
        _started.SetResult(node);
        Save(node);
        try
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
        }
        finally
        {
            Save(node);
        }
    }

    /// <summary>Follows the keys and the node's address, and saves the known peers.</summary>
    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        var node = await WaitForStartAsync(cancellationToken);
        using var timer = new PeriodicTimer(WatchedFiles.Period, time);
        for (var period = 1; await timer.WaitForNextTickAsync(cancellationToken); period++)
        {
            if (keys.Refresh())
            {
                node.UpdateKeys(keys.Current);
            }

            lock (_addressLock)
            {
                FollowAddress(node);
            }

            ReportDropped(node.Counters);
            ReportFaults(node);
            if (period % PeriodsBetweenSaves == 0)
            {
                Save(node);
            }
        }
    }

    private void FollowAddress(OverlayNode node)
    {
        var address = _addresses!.Refresh();
        if (!address.Equals(AdvertisedAddress!.Address))
        {
            AdvertisedAddress = new IPEndPoint(address, AdvertisedAddress.Port);
            node.MoveTo(PeerAddress.From(AdvertisedAddress));
            LogAddressChanged(AdvertisedAddress);
        }
    }

    private async Task ListenersStandAsync(CancellationToken cancellationToken)
    {
        var standing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var started = lifetime.ApplicationStarted.Register(standing.SetResult);
        await standing.Task.WaitAsync(cancellationToken);
    }

    private UdpTransport Bind(IPEndPoint listen)
    {
        try
        {
            var transport = new UdpTransport(listen, bulk);
            LogStarted(AdvertisedAddress!, Zone, keys.Current.IsEmpty ? "unencrypted (--insecure)" : "encrypted");
            if (transport.ReceiveBuffer < UdpTransport.WantedReceiveBuffer)
            {
                LogSmallBuffer(transport.ReceiveBuffer / 1024, UdpTransport.WantedReceiveBuffer / 1024);
            }

            return transport;
        }
        catch (SocketException exception)
        {
            throw new IOException($"cannot listen on {listen} (UDP): {exception.Message}", exception);
        }
    }

    private OverlayNode Create(UdpTransport transport) => new(
        new OverlayOptions
        {
            Name = options.NodeName,
            AdvertiseAddress = PeerAddress.From(AdvertisedAddress!),
            Zone = Zone,
            Version = AgentVersion.Current,
            Keys = keys.Current,
            Seeds = seeds.ResolveAsync,
            SeedAddresses = seeds.ReadAddresses,
            KnownPeers = state.KnownPeers,
            PersistedEpoch = state.Current.Epoch,
        },
        transport,
        time,
        new SystemRandomSource());

    /// <summary>The port that the peer listener has in the end: it may have been given as 0.</summary>
    private int PeerPort() => options.PeerAddress.Port > 0
        ? options.PeerAddress.Port
        : new Uri(server.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.ElementAt((int)Listener.Peer)).Port;

    private void Save(OverlayNode node) => state.Save(
        node.Epoch,
        Zone,
        [.. Others.Where(member => member.IsLive).Select(member => member.Address)]);

    private void ReportFaults(OverlayNode node)
    {
        var more = node.Counters.Faults - _faultsBefore;
        _faultsBefore += more;
        if (more > 0)
        {
            LogFaults(more, node.LastFault);
        }
    }

    /// <summary>A flood must not become a second one in the log: a line a second and reason at most.</summary>
    private void ReportDropped(OverlayCounters counters)
    {
        foreach (var reason in Enum.GetValues<DropReason>())
        {
            var count = counters.Dropped(reason);
            var more = count - _droppedBefore[(int)reason];
            _droppedBefore[(int)reason] = count;
            if (more > 0 && reason is not DropReason.UnknownSession and not DropReason.WrongAddressee)
            {
                LogDropped(more, reason);
            }
        }
    }

    [LoggerMessage(EventId = 730, Level = LogLevel.Information, Message = "Joined the overlay as {Address}, zone \"{Zone}\", datagrams {Sealing}")]
    private partial void LogStarted(IPEndPoint address, string zone, string sealing);

    [LoggerMessage(EventId = 734, Level = LogLevel.Error, Message = "{Count} errors in the overlay, which continues to run. Latest error:")]
    private partial void LogFaults(long count, Exception? last);

    [LoggerMessage(EventId = 733, Level = LogLevel.Information, Message = "Moved to zone \"{Zone}\"")]
    private partial void LogMoved(string zone);

    [LoggerMessage(EventId = 735, Level = LogLevel.Information, Message = "The node's address changed. Rejoining the overlay as {Address}")]
    private partial void LogAddressChanged(IPEndPoint address);

    [LoggerMessage(EventId = 731, Level = LogLevel.Information, Message = "The UDP receive buffer is {Granted} KiB instead of {Wanted} KiB. In clusters with 1000 or more nodes, increase net.core.rmem_max")]
    private partial void LogSmallBuffer(int granted, int wanted);

    [LoggerMessage(EventId = 732, Level = LogLevel.Warning, Message = "Dropped {Count} datagrams: {Reason}")]
    private partial void LogDropped(long count, DropReason reason);
}
