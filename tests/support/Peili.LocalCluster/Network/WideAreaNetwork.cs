using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Network;

/// <summary>
/// Adds delay, loss and rates between machines of an IPv4 cluster. Not every kernel has netem, so packets leave a machine through a TUN
/// device, wait in this process, and enter the other machine through its TUN device.
/// </summary>
public sealed class WideAreaNetwork : IAsyncDisposable
{
    private const string Device = "wan0";
    private const int MaxPacket = 1500;
    private const int DestinationOffset = 16;
    private const int HighestPriority = -20;

    private readonly IReadOnlyList<Machine> _machines;
    private readonly FileStream[] _tunnels;
    private readonly Dictionary<IPAddress, int> _indexes;
    private readonly long _started = Stopwatch.GetTimestamp();

    /// <summary>Packets by time of arrival. It is also the lock of the links and of <see cref="_isStopped"/>.</summary>
    private readonly PriorityQueue<(int To, byte[] Packet), (TimeSpan Due, long Number)> _inFlight = new();
    private readonly List<Task> _threads = [];
    private Func<int, int, WideAreaLink?> _linkBetween = static (_, _) => null;
    private long _packets;
    private bool _isStopped;

    private WideAreaNetwork(IReadOnlyList<Machine> machines)
    {
        _machines = machines;
        _tunnels = [.. machines.Select(machine => machine.CreateTunnel(Device))];
        _indexes = machines.Index().ToDictionary(machine => machine.Item.Address, machine => machine.Index);
    }

    /// <summary>Adds the devices. All machines stay connected directly until <see cref="ConnectAsync"/>.</summary>
    public static async Task<WideAreaNetwork> StartAsync(IReadOnlyList<Machine> machines, CancellationToken cancellationToken)
    {
        var network = new WideAreaNetwork(machines);
        await Task.WhenAll(machines.Select(
            machine => machine.ConfigureNetworkAsync([$"link set {Device} txqueuelen 20000 up"], cancellationToken)));
        network._threads.AddRange(machines.Select((_, index) => network.StartThread(() => network.Collect(index))));
        network._threads.Add(network.StartThread(network.Deliver));
        return network;
    }

    /// <summary>Replaces all links. Open connections continue over the new ones.</summary>
    /// <param name="linkBetween">Returns the link between two machines by their indexes, the lower one first; null for the bridge.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task ConnectAsync(Func<int, int, WideAreaLink?> linkBetween, CancellationToken cancellationToken)
    {
        lock (_inFlight)
        {
            _linkBetween = (one, other) => linkBetween(Math.Min(one, other), Math.Max(one, other));
        }

        return Task.WhenAll(_machines.Select((machine, from) => machine.ConfigureNetworkAsync(
            Enumerable.Range(0, _machines.Count).Where(to => to != from).Select(to =>
                $"route replace {_machines[to].Address}/32 dev {(_linkBetween(from, to) is null ? "eth0" : Device)} src {machine.Address}"),
            cancellationToken)));
    }

    /// <summary>Removes the devices, which must happen before the machines stop. Throws if forwarding has failed.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_inFlight)
        {
            _isStopped = true;
            Monitor.Pulse(_inFlight);
        }

        await Task.WhenAll(_machines.Select(machine => machine.ConfigureNetworkAsync([$"link del {Device}"], CancellationToken.None)));
        await Task.WhenAll(_threads).WaitAsync(TimeSpan.FromSeconds(30));
        Array.ForEach(_tunnels, tunnel => tunnel.Dispose());
    }

    private Task StartThread(Action forward) => Task.Factory.StartNew(
        () =>
        {
            // A real network does not slow down with its nodes. At normal priority, packets were up to 130 ms late on a busy machine.
            if (NativeMethods.SetPriority(NativeMethods.PriorityOfThread, 0, HighestPriority) != 0)
            {
                Console.Error.WriteLine($"Links can be slower than configured: setpriority: {Marshal.GetLastPInvokeErrorMessage()}");
            }

            try
            {
                forward();
            }
            catch (IOException) when (Volatile.Read(ref _isStopped))
            {
                // The device was removed.
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    private void Collect(int from)
    {
        var buffer = new byte[MaxPacket];
        while (_tunnels[from].Read(buffer) is var length and > 0)
        {
            var isIPv4 = buffer[0] >> 4 == 4;
            if (!isIPv4 || !_indexes.TryGetValue(new IPAddress(buffer.AsSpan(DestinationOffset, 4)), out var to))
            {
                continue;
            }

            lock (_inFlight)
            {
                if (_linkBetween(from, to)?.Transmit(length, from < to, Stopwatch.GetElapsedTime(_started)) is { } due)
                {
                    _inFlight.Enqueue((to, buffer[..length]), (due, _packets++));
                    if (_inFlight.TryPeek(out _, out var first) && first.Due == due)
                    {
                        Monitor.Pulse(_inFlight);
                    }
                }
            }
        }
    }

    private void Deliver()
    {
        while (TakeDue() is { } due)
        {
            _tunnels[due.To].Write(due.Packet);
        }
    }

    /// <summary>Waits for the next packet to arrive; returns null after the stop.</summary>
    private (int To, byte[] Packet)? TakeDue()
    {
        lock (_inFlight)
        {
            while (!_isStopped)
            {
                var now = Stopwatch.GetElapsedTime(_started);
                var wait = _inFlight.TryPeek(out _, out var first) ? first.Due - now : TimeSpan.FromSeconds(1);
                if (wait <= TimeSpan.Zero)
                {
                    return _inFlight.Dequeue();
                }

                Monitor.Wait(_inFlight, (int)Math.Ceiling(wait.TotalMilliseconds));
            }

            return null;
        }
    }
}
