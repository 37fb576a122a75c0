using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Network;

/// <summary>
/// A machine of the cluster: a network namespace with one address, a mount namespace with its own /run and /etc/hosts, and a PID
/// namespace, so that pulling the plug ends everything on it.
/// </summary>
public sealed class Machine : IAsyncDisposable
{
    private const string Boot =
        """
        mount -t tmpfs tmpfs /run && mount --bind "$1" /etc/hosts && echo 0 >/proc/sys/net/ipv4/conf/all/rp_filter || exit
        echo up
        sleep infinity & wait
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly HostTable _hosts;
    private readonly ClusterSwitch _cables;
    private readonly Process _init;
    private readonly int _initProcessId;
    private readonly NamespaceSockets _sockets;
    private string _port = "";

    private Machine(string name, IPAddress address, HostTable hosts, ClusterSwitch cables, Process init, int initProcessId)
    {
        Name = name;
        Address = address;
        _hosts = hosts;
        _cables = cables;
        _init = init;
        _initProcessId = initProcessId;
        _sockets = new NamespaceSockets(initProcessId);
    }

    /// <summary>Its name, which resolves on every machine of the cluster.</summary>
    public string Name { get; }

    /// <summary>Its only address besides the loopback's.</summary>
    public IPAddress Address { get; }

    /// <summary>True if its programs get the CPUs after this process, whose servers stand for machines with CPUs of their own.</summary>
    public bool IsLowPriority { get; internal set; }

    /// <summary>Starts a program here. PATH is set; nothing else of the environment differs from this process's, but for <paramref name="environment"/>.</summary>
    /// <param name="program">A name on PATH, or an absolute path. The working directory is /.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="environment">Variables to add.</param>
    /// <param name="onOutput">Called with each line of standard output, on whatever thread read it.</param>
    /// <param name="cancellationToken">Gives up starting; never ends a program that started.</param>
    public Task<MachineProcess> StartProcessAsync(
        string program,
        IEnumerable<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null,
        Action<string>? onOutput = null,
        CancellationToken cancellationToken = default)
    {
        string[] nice = IsLowPriority ? [Tools.Find("nice"), "-n", "19"] : [];
        string[] command = [.. nice, program, .. arguments];

        // nsenter would stop itself when its child is stopped, and then never see it end; unshare only waits.
        var wrapper = Command.Start(
            "nsenter",
            [.. EnterArguments, "--pid", "--no-fork", "--", Tools.Find("unshare"), "--fork", "--kill-child", "--", .. command],
            new() { Environment = environment });
        return MachineProcess.AttachAsync(wrapper, onOutput, cancellationToken);
    }

    /// <summary>Runs a program here to its end.</summary>
    public Task<CommandResult> RunAsync(string program, IEnumerable<string> arguments, CancellationToken cancellationToken) =>
        RunAsync(program, arguments, "", cancellationToken);

    /// <summary>Connects from here, for example to a listener on this machine's loopback.</summary>
    public async Task<Socket> ConnectAsync(IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        var socket = _sockets.Create(endpoint.AddressFamily);
        try
        {
            await socket.ConnectAsync(endpoint, cancellationToken);
            socket.NoDelay = true;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A listening socket here, for a server that runs in this process. Kestrel takes it by ListenHandle.</summary>
    public Socket Listen(IPEndPoint endpoint)
    {
        var socket = _sockets.Create(endpoint.AddressFamily);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, optionValue: true);
        socket.Bind(endpoint);
        socket.Listen();
        return socket;
    }

    /// <summary>Opens a socket that receives every packet of this machine, as any process with NET_RAW can.</summary>
    public Socket OpenPacketSocket() => _sockets.CreateForPackets();

    /// <summary>Binds a UDP socket here, for a server that runs in this process.</summary>
    public Socket BindUdp(IPEndPoint endpoint)
    {
        var socket = _sockets.Create(endpoint.AddressFamily, NativeMethods.DatagramSocketCloseOnExec);
        socket.Bind(endpoint);
        return socket;
    }

    /// <summary>
    /// An HTTP client on this machine: its connections start here, names are those of the cluster, there is no proxy, no cookie, no
    /// redirect, no decompression. The caller disposes it.
    /// </summary>
    public HttpClient CreateHttpClient() =>
        new(new SocketsHttpHandler
        {
            ConnectCallback = async (context, cancellationToken) =>
            {
                var endpoint = new IPEndPoint(_hosts.Resolve(context.DnsEndPoint.Host), context.DnsEndPoint.Port);
                return new NetworkStream(await ConnectAsync(endpoint, cancellationToken), ownsSocket: true);
            },
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
        });

    /// <summary>Caps what this machine sends, in bits a second; null lifts the cap.</summary>
    public Task LimitSendingAsync(long? bitsPerSecond, CancellationToken cancellationToken) =>
        RunHereAsync("tc", TokenBucket("eth0", bitsPerSecond), "", cancellationToken);

    /// <summary>Caps what this machine receives, in bits a second; null lifts the cap.</summary>
    public Task LimitReceivingAsync(long? bitsPerSecond, CancellationToken cancellationToken) =>
        _cables.RunAsync("tc", TokenBucket(_port, bitsPerSecond), "", cancellationToken);

    /// <summary>
    /// Caps only what this machine receives from one sender, so that it still answers others without delay.
    /// <see cref="LimitReceivingAsync"/> replaces or lifts the cap.
    /// </summary>
    public Task LimitReceivingFromAsync(Machine sender, long bitsPerSecond, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(sender);

        // HTB passes the packets that no filter selects.
        var commands = $"""
            qdisc replace dev {_port} root noqueue
            qdisc replace dev {_port} root handle 1: htb
            class add dev {_port} parent 1: classid 1:1 htb rate {bitsPerSecond}bit quantum 1514
            qdisc add dev {_port} parent 1:1 bfifo limit 128k
            filter add dev {_port} parent 1: protocol ip u32 match ip src {sender.Address}/32 flowid 1:1

            """;
        return _cables.RunAsync("tc", ["-batch", "-"], commands, cancellationToken);
    }

    /// <summary>
    /// Makes this machine silent: it still answers on the link layer, but whatever it would send to others is dropped, so that they
    /// wait for it and hear no refusal. <see cref="SpeakAsync"/> ends it.
    /// </summary>
    public Task FallSilentAsync(CancellationToken cancellationToken) => ChangeSilenceAsync("add", cancellationToken);

    /// <summary>Ends <see cref="FallSilentAsync"/>.</summary>
    public Task SpeakAsync(CancellationToken cancellationToken) => ChangeSilenceAsync("del", cancellationToken);

    /// <summary>Drops every UDP datagram from here to another machine, as a security group does that was opened for TCP alone.</summary>
    public Task BlockUdpAsync(Machine to, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(to);
        return ChangeUdpAsync("add", to, cancellationToken);
    }

    /// <summary>Ends <see cref="BlockUdpAsync"/>.</summary>
    public Task UnblockUdpAsync(Machine to, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(to);
        return ChangeUdpAsync("del", to, cancellationToken);
    }

    /// <summary>
    /// Replaces ARP with fixed entries, as a cloud's network does. The kernel's table of learned neighbors is shared by all namespaces,
    /// and overflows at about 32 machines that all talk to each other. Call it on every machine of an IPv4 cluster, before any traffic.
    /// </summary>
    public Task UseStaticNeighborsAsync(CancellationToken cancellationToken)
    {
        var neighbors = Enumerable.Range(1, 254).Select(_hosts.Addresses.Of)
            .Select(address => $"neighbor replace {address} lladdr {HardwareAddressOf(address)} dev eth0 nud permanent");
        return ConfigureNetworkAsync([$"link set eth0 address {HardwareAddressOf(Address)}", .. neighbors], cancellationToken);

        static string HardwareAddressOf(IPAddress address) => $"02:00:00:00:00:{Convert.ToHexString(address.GetAddressBytes()[^1..])}";
    }

    /// <summary>What passed this machine's link so far.</summary>
    public LinkCounters ReadLinkCounters() => LinkCounters.Read(_initProcessId);

    /// <summary>Pulls the plug: every process here is killed at once, and the machine is gone from the network for good.</summary>
    public async Task PowerOffAsync()
    {
        if (!_init.HasExited)
        {
            _ = NativeMethods.Kill(_initProcessId, (int)Signal.Kill);
            await _init.WaitForExitAsync().WaitAsync(Patience);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await PowerOffAsync();
        _sockets.Dispose();
        _init.Dispose();
    }

    internal static async Task<Machine> StartAsync(
        string name, int number, HostTable hosts, ClusterSwitch cables, CancellationToken cancellationToken)
    {
        var init = Command.Start(
            "nsenter",
            [
                $"--target={cables.InitProcessId}", "--net", "--pid", "--",
                "unshare", "--fork", "--kill-child", "--pid", "--mount", "--mount-proc", "--net", "--",
                "sh", "-c", Boot, "peili-machine", hosts.File,
            ]);
        var answer = await init.StandardOutput.ReadLineAsync(cancellationToken).AsTask().WaitAsync(Patience, cancellationToken);
        if (answer != "up"
            || ProcessTree.FirstChildOf(init.Id) is not { } unshare
            || ProcessTree.FirstChildOf(unshare) is not { } initProcessId)
        {
            throw new InvalidOperationException($"machine {name}: {await init.StandardError.ReadToEndAsync(cancellationToken)}");
        }

        var machine = new Machine(name, hosts.Addresses.Of(number), hosts, cables, init, initProcessId);
        await machine.PlugInAsync(cancellationToken);
        hosts.Add(name, machine.Address);
        return machine;
    }

    /// <summary>Creates a TUN device here. It is down, and has no route.</summary>
    internal FileStream CreateTunnel(string name) => _sockets.CreateTunnel(name);

    /// <summary>Runs commands of <c>ip</c> here, one on each line.</summary>
    internal Task ConfigureNetworkAsync(IEnumerable<string> commands, CancellationToken cancellationToken) =>
        RunHereAsync("ip", ["-batch", "-"], string.Join('\n', commands) + "\n", cancellationToken);

    private IEnumerable<string> EnterArguments => [$"--target={_initProcessId}", "--net", "--mount"];

    private async Task PlugInAsync(CancellationToken cancellationToken)
    {
        _port = await _cables.ConnectAsync(_initProcessId, cancellationToken);

        // Duplicate address detection would keep an IPv6 address unusable for seconds.
        var noDetection = Address.AddressFamily == AddressFamily.InterNetworkV6 ? "nodad" : "";
        await RunHereAsync(
            "ip",
            ["-batch", "-"],
            $"""
             link set lo up
             link set eth0 up
             address add {Address}/{_hosts.Addresses.PrefixLength} dev eth0 {noDetection}

             """,
            cancellationToken);
    }

    // A rule in front of all others but the one for local addresses.
    private Task ChangeSilenceAsync(string change, CancellationToken cancellationToken) =>
        RunHereAsync("ip", [ClusterAddresses.Option(Address), "rule", change, "pref", "1", "blackhole"], "", cancellationToken);

    private Task ChangeUdpAsync(string change, Machine to, CancellationToken cancellationToken) =>
        RunHereAsync(
            "ip", [ClusterAddresses.Option(Address), "rule", change, "pref", "2", "to", $"{to.Address}", "ipproto", "udp", "blackhole"], "", cancellationToken);

    private async Task RunHereAsync(string tool, string[] arguments, string input, CancellationToken cancellationToken)
    {
        var result = await RunAsync(tool, arguments, input, cancellationToken);
        result.OutputOrThrow($"{tool} {string.Join(' ', arguments)} on {Name}");
    }

    private Task<CommandResult> RunAsync(string program, IEnumerable<string> arguments, string input, CancellationToken cancellationToken) =>
        Command.RunAsync("nsenter", [.. EnterArguments, "--", Tools.Find(program), .. arguments], input, cancellationToken);

    // The bucket holds 10 ms, and at least what the stack hands over in one piece (64 KiB); the queue holds 100 ms more.
    private static string[] TokenBucket(string device, long? bitsPerSecond)
    {
        if (bitsPerSecond is not { } rate)
        {
            return ["qdisc", "replace", "dev", device, "root", "noqueue"];
        }

        var burst = Math.Max(rate / 8 / 100, 128 * 1024);
        return string.Create(
            CultureInfo.InvariantCulture, $"qdisc replace dev {device} root tbf rate {rate}bit burst {burst}b latency 100ms").Split(' ');
    }
}
