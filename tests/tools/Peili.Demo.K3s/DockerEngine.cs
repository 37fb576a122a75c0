using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using DotNet.Testcontainers.Configurations;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.Demo.K3s;

/// <summary>
/// The engine that containers run on: DOCKER_HOST, Docker's or podman's own socket, or else a dockerd of this process, which ends
/// with everything on it when this process ends, however that comes about.
/// </summary>
internal sealed class DockerEngine : IAsyncDisposable
{
    // The guard's standard input closes when the test process dies, whichever way. The machine's firewall and routing are left alone; what the daemon
    // mounts is in a namespace that goes with it.
    private const string Guard =
        """
        dir=$1 daemon=$2
        mount --make-rprivate /
        had=$(ip link show docker0 2>/dev/null)
        "$daemon" --host="unix://$dir/docker.sock" --data-root="$dir/data" --exec-root="$dir/run" --pidfile="$dir/pid" \
            --iptables=false --ip6tables=false --ip-forward=false --ip-masq=false </dev/null >"$dir/log" 2>&1 &
        read -r _
        kill -TERM $!
        wait
        [ -n "$had" ] || ip link delete docker0 2>/dev/null
        while read -r _ mounted _; do
            case $mounted in "$dir"/*) umount -l "$mounted" ;; esac
        done </proc/self/mounts
        rm -rf "$dir"
        """;

    private const string ApiVersion = "DOCKER_API_VERSION";
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromMinutes(15);

    // By the names that every engine since 20.10 knows.
    private static readonly string[] s_otherCapabilities =
    [
        "AUDIT_CONTROL", "AUDIT_READ", "AUDIT_WRITE", "BLOCK_SUSPEND", "CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "FOWNER", "FSETID", "IPC_LOCK", "IPC_OWNER", "KILL",
        "LEASE", "LINUX_IMMUTABLE", "MAC_ADMIN", "MAC_OVERRIDE", "MKNOD", "NET_ADMIN", "NET_BIND_SERVICE", "NET_BROADCAST", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP",
        "SETUID", "SYSLOG", "SYS_ADMIN", "SYS_BOOT", "SYS_CHROOT", "SYS_MODULE", "SYS_NICE", "SYS_PACCT", "SYS_PTRACE", "SYS_RAWIO", "SYS_TIME", "SYS_TTY_CONFIG", "WAKE_ALARM",
    ];

    private Process? _guard;
    private HttpClient? _client;
    private string _socket = "";
    private bool _grantsPrivileges = true;

    private DockerEngine()
    {
    }

    /// <summary>Why there is no engine, in one line, or null.</summary>
    internal string? WhyNot { get; private set; }

    /// <summary>Where it listens, as DOCKER_HOST has it.</summary>
    internal string Endpoint => $"unix://{_socket}";

    /// <summary>False for a dockerd of this process, which leaves the firewall alone: its containers reach only each other.</summary>
    internal bool RoutesContainers => _guard is null;

    /// <summary>The engine's API.</summary>
    internal HttpClient Client => _client ?? throw new InvalidOperationException(WhyNot);

    internal static async Task<DockerEngine> FindAsync()
    {
        var engine = new DockerEngine();
        await engine.FindOrStartAsync();

        // Testcontainers' reaper publishes a port on all interfaces, through which anyone can delete containers. Callers remove by label.
        // The first use of these settings reads the API version, so it must follow the search.
        TestcontainersSettings.ResourceReaperEnabled = false;
        return engine;
    }

    private async Task FindOrStartAsync()
    {
        var named = Environment.GetEnvironmentVariable("DOCKER_HOST");
        string[] sockets = named is { Length: > 0 } ? [new Uri(named).LocalPath] :
        [
            "/var/run/docker.sock",
            $"{Environment.GetFolderPath(Environment.SpecialFolder.UserProfile)}/.docker/run/docker.sock", // Docker Desktop for Mac
            $"{Environment.GetFolderPath(Environment.SpecialFolder.UserProfile)}/.docker/desktop/docker.sock", // and for Linux
            $"{Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR")}/docker.sock", // without root
            "/run/podman/podman.sock",
        ];
        foreach (var socket in sockets)
        {
            if (await AnswersAsync(socket))
            {
                return;
            }
        }

        if (named is { Length: > 0 } || !Environment.IsPrivilegedProcess || Tools.TryFind("dockerd") is not { } daemon)
        {
            WhyNot = $"no Docker engine answers at {string.Join(" or ", sockets)}{(named is { Length: > 0 } ? "" : ", and none can be started: that takes root and dockerd (on Debian: apt-get install docker.io)")}";
            return;
        }

        var folder = Directory.CreateTempSubdirectory("peili-docker-").FullName;
        _guard = Command.Start("unshare", ["--mount", "--", "sh", "-c", Guard, "guard", folder, daemon]);
        await new Poll(s_patience, TimeSpan.FromMilliseconds(100)).UntilAsync(
            () => AnswersAsync(Path.Combine(folder, "docker.sock")),
            () => $"dockerd starts:\n{string.Join('\n', File.ReadLines(Path.Combine(folder, "log")).TakeLast(20))}",
            CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        if (_guard is not null)
        {
            _guard.StandardInput.Close();
            await _guard.WaitForExitAsync().WaitAsync(s_patience);
            _guard.Dispose();
        }
    }

    /// <summary>Whether an image is there already.</summary>
    internal async Task<bool> HasAsync(string image, CancellationToken cancellationToken)
    {
        using var answer = await Client.GetAsync(new Uri($"/images/{image}/json", UriKind.Relative), cancellationToken);
        return answer.StatusCode == HttpStatusCode.OK;
    }

    /// <summary>Pulls an image, as <c>docker pull</c> does. Returns the reason of a failure, or null.</summary>
    internal async Task<string?> TryPullAsync(string image, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(s_pullTimeout);
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/images/create?fromImage={Uri.EscapeDataString(image)}");
            using var response = await Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);

            // A failure has a status of its own only before the first line of progress. Afterwards it is the last line.
            var lines = await response.Content.ReadAsStringAsync(deadline.Token);
            var last = JsonNode.Parse(lines.Trim().Split('\n')[^1]);
            return (string?)last?[response.IsSuccessStatusCode ? "error" : "message"];
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return "the pull timed out";
        }
    }

    /// <summary>Writes images to a file, as <c>docker save</c> does.</summary>
    /// <exception cref="InvalidOperationException">The engine lacks one of them.</exception>
    internal async Task SaveAsync(IEnumerable<string> images, string path, CancellationToken cancellationToken)
    {
        var names = string.Join('&', images.Select(image => $"names={Uri.EscapeDataString(image)}"));
        using var answer = await Client.GetAsync(new Uri($"/images/get?{names}", UriKind.Relative), HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (!answer.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"the engine cannot save the images: {await answer.Content.ReadAsStringAsync(cancellationToken)}");
        }

        await using var file = File.Create(path);
        await answer.Content.CopyToAsync(file, cancellationToken);
    }

    /// <summary>Copies a file into a folder of a container, without holding it in memory.</summary>
    internal async Task CopyAsync(string path, string container, string folder, CancellationToken cancellationToken)
    {
        using var content = new TarredFile(path);
        using var answer = await Client.PutAsync(
            new Uri($"/containers/{container}/archive?path={folder}", UriKind.Relative), content, cancellationToken);
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Finds out whether the engine can start privileged containers: some machines withhold capabilities from it. Containers made later are adapted.</summary>
    internal async Task ProbePrivilegesAsync(string image, CancellationToken cancellationToken)
    {
        var probe = new JsonObject { ["Image"] = image, ["Entrypoint"] = new JsonArray("true"), ["HostConfig"] = new JsonObject { ["Privileged"] = true } };
        using var body = new StringContent(probe.ToJsonString(), Encoding.UTF8, "application/json");
        using var created = await Client.PostAsync(new Uri("/containers/create", UriKind.Relative), body, cancellationToken);
        created.EnsureSuccessStatusCode();
        var container = (string?)JsonNode.Parse(await created.Content.ReadAsStringAsync(cancellationToken))!["Id"];
        using var started = await Client.PostAsync(new Uri($"/containers/{container}/start", UriKind.Relative), null, cancellationToken);
        _grantsPrivileges = !(await started.Content.ReadAsStringAsync(cancellationToken)).Contains("apply caps", StringComparison.Ordinal);
        using var deleted = await Client.DeleteAsync(new Uri($"/containers/{container}?force=true&v=true", UriKind.Relative), cancellationToken);
    }

    /// <summary>Does without what this machine does not give: a privileged container is refused where CAP_SYS_RESOURCE is withheld, and podman asks for higher limits than there are.</summary>
    internal void Adapt(CreateContainerParameters parameters)
    {
        if (!OperatingSystem.IsLinux())
        {
            return; // the engine runs on a Linux of its own
        }

        var host = parameters.HostConfig!;
        if (_socket.Contains("podman", StringComparison.Ordinal))
        {
            var processes = Math.Min(ReadLimit("Max processes"), long.Parse(File.ReadAllText("/proc/sys/kernel/pid_max"), CultureInfo.InvariantCulture));
            host.Ulimits = [Limit("nofile", ReadLimit("Max open files")), Limit("nproc", processes)];
        }

        if (_grantsPrivileges)
        {
            return;
        }

        host.Privileged = false;
        host.CapAdd = s_otherCapabilities;
        host.SecurityOpt = ["seccomp=unconfined", "apparmor=unconfined"];
        host.MaskedPaths = [];
        host.ReadonlyPaths = [];
        host.DeviceCgroupRules = ["a *:* rwm"];
    }

    private async Task<bool> AnswersAsync(string socket)
    {
        if (!File.Exists(socket))
        {
            return false;
        }

        var client = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellationToken) =>
            {
                var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await connection.ConnectAsync(new UnixDomainSocketEndPoint(socket), cancellationToken);
                return new NetworkStream(connection, ownsSocket: true);
            },
        })
        { BaseAddress = new Uri("http://localhost"), Timeout = s_patience };
        try
        {
            using var answer = await client.GetAsync(new Uri("/_ping", UriKind.Relative));
            if (answer.IsSuccessStatusCode)
            {
                (_client, _socket) = (client, socket);

                // Testcontainers, which reads this once, would else ask an older engine for what it does not speak.
                if (Environment.GetEnvironmentVariable(ApiVersion) is not { Length: > 0 } && answer.Headers.TryGetValues("Api-Version", out var versions))
                {
                    Environment.SetEnvironmentVariable(ApiVersion, string.Concat(versions));
                }

                return true;
            }
        }
        catch (HttpRequestException)
        {
            // Nobody listens there, or not yet.
        }

        client.Dispose();
        return false;
    }

    private static Ulimit Limit(string name, long value) => new() { Name = name, Soft = value, Hard = value };

    // "Max open files            20000                20000                files"
    private static long ReadLimit(string name) =>
        File.ReadLines("/proc/self/limits").First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..]
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1] is var hard && hard != "unlimited" ? long.Parse(hard, CultureInfo.InvariantCulture) : long.MaxValue;
}
