using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.TestSupport.Containerd;

/// <summary>
/// A containerd of a test's own, in a directory of its own. It ends, and the directory goes, with the test process however that ends.
/// The containerd and ctr in the folder that PEILI_CONTAINERD names are taken when a test names no release, and in place of the release of their
/// line: 1.6, 1.7, or 2.1 for every later one.
/// </summary>
public sealed partial class ContainerdProcess : IAsyncDisposable
{
    // The guard's standard input closes when the test process dies, whichever way. "keep" spares the directory for a restart.
    private const string Guard =
        """
        dir=$1 cgroup=$2; shift 2
        [ -z "$cgroup" ] || mkdir "$cgroup"
        "$@" </dev/null >>"$dir/log" 2>&1 &
        echo $!
        read -r answer
        kill -KILL $! 2>/dev/null
        wait
        [ -z "$cgroup" ] || rmdir "$cgroup"
        [ "$answer" = keep ] || rm -rf "$dir"
        """;

    // The release that scripts/setup/fetch-containerd leaves out where the machine has it.
    private const string OfMachine = "1.6";

    private static readonly string? s_named = Environment.GetEnvironmentVariable("PEILI_CONTAINERD") is { Length: > 0 } folder ? Path.GetFullPath(folder) : null;
    private static readonly Lazy<Task<string?>> s_lineOfNamed = new(ReadLineOfNamedAsync);

    private const int Stop = 19;
    private const int Continue = 18;

    /// <summary>Loopback alone: whatever is asked is refused at once.</summary>
    private static readonly string[] s_alone = ["unshare", "--net", "/bin/sh", "-c", "ip link set lo up; exec \"$@\"", "alone"];

    /// <summary>Replaces the machine's folders by those of a test host, and adds the default route that a node has.</summary>
    private const string OnHost =
        """
        ip link add eth0 up type veth peer name unconnected
        ip address add 192.0.2.2/24 dev eth0
        ip route add default via 192.0.2.1
        for folder in etc opt run var; do mkdir -p "$0/$folder"; mount --no-mtab --bind "$0/$folder" "/$folder"; done
        exec "$@"
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("peili-containerd-").FullName;
    private readonly string? _release;
    private Process? _guard;
    private string[]? _command;
    private string? _cgroup;

    private readonly bool _isAlone;

    private ContainerdProcess(string? release, bool isAlone = false)
    {
        _release = release;
        _isAlone = isAlone;
    }

    /// <summary>All that it wrote since its start.</summary>
    public string LogFile => Path.Combine(_directory, "log");

    /// <summary>The certs.d of one that was started by <see cref="StartAloneAsync"/>: a link of the test's own.</summary>
    public string HostsDirectory => Path.Combine(_directory, "certs.d");

    public int ProcessId { get; private set; }

    public string Socket => Path.Combine(_directory, "c.sock");

    public string ContentRoot => Path.Combine(_directory, "root", "io.containerd.content.v1.content");

    /// <param name="release"><c>1.6</c>, <c>1.7</c> or <c>2.1</c>, of those that scripts/setup/fetch-containerd has fetched; null for the machine's own.</param>
    public static async Task<ContainerdProcess> StartAsync(string? release = null)
    {
        SkipUnlessAvailable(release);
        if (release == OfMachine)
        {
            var version = await ReadVersionAsync(release);
            Assert.SkipUnless(version.StartsWith(release, StringComparison.Ordinal), $"this is containerd {version}, not {release}");
        }

        var containerd = new ContainerdProcess(release);
        await File.WriteAllTextAsync(
            Path.Combine(containerd._directory, "config.toml"),
            $"""
            version = 2
            root = "{containerd._directory}/root"
            state = "{containerd._directory}/state"
            disabled_plugins = ["io.containerd.grpc.v1.cri"]
            [grpc]
              address = "{containerd.Socket}"
            [ttrpc]
              address = "{containerd._directory}/t.sock"
            # Garbage is collected when a test asks for it.
            [plugins."io.containerd.gc.v1.scheduler"]
              startup_delay = "1h"
            """);
        await containerd.RunAsync();
        return containerd;
    }

    /// <summary>Starts one with a CRI and without a network, whose log tells whom it asks for images.</summary>
    public static Task<ContainerdProcess> StartAloneAsync(string release) => StartWithCriAsync(release, isAlone: true);

    /// <summary>Starts one with a CRI that reads <see cref="HostsDirectory"/>. Unless it is alone, it shares the test's loopback.</summary>
    public static Task<ContainerdProcess> StartWithCriAsync(string release, bool isAlone = false) =>
        StartWithCriAsync(release, isAlone, parentCgroup: null);

    /// <summary>Starts one with a CRI. As under systemd, each start gets a new cgroup with the same path.</summary>
    public static Task<ContainerdProcess> StartInOwnCgroupAsync(string release)
    {
        var parent = UnifiedCgroups.OwnGroup();
        Assert.SkipWhen(parent is null, "no cgroup2 is mounted here");
        Assert.SkipWhen(Cluster.WhyNot() is not null, Cluster.WhyNot() ?? "");
        return StartWithCriAsync(release, isAlone: false, parent);
    }

    private static async Task<ContainerdProcess> StartWithCriAsync(string release, bool isAlone, string? parentCgroup)
    {
        SkipUnlessAvailable(release);
        Assert.SkipWhen(isAlone && Cluster.WhyNot() is not null, Cluster.WhyNot() ?? "");
        var containerd = new ContainerdProcess(release, isAlone);
        containerd._cgroup = parentCgroup is null ? null : Path.Combine(parentCgroup, Path.GetFileName(containerd._directory));
        await File.WriteAllTextAsync(
            Path.Combine(containerd._directory, "config.toml"),
            $"""
            version = 2
            root = "{containerd._directory}/root"
            state = "{containerd._directory}/state"
            disabled_plugins = ["io.containerd.internal.v1.opt"]
            [debug]
              level = "debug"
            [grpc]
              address = "{containerd.Socket}"
            [ttrpc]
              address = "{containerd._directory}/t.sock"
            [plugins."io.containerd.grpc.v1.cri".registry]
              config_path = "{containerd.HostsDirectory}"
            # All instances would share /var/run/nri/nri.sock, and one that cannot bind it exits.
            [plugins."io.containerd.nri.v1.nri"]
              disable = true
            """);
        await containerd.RunAsync();
        return containerd;
    }

    /// <summary>Starts one without a network, with the unchanged configuration of a host whose files are below a folder.</summary>
    public static async Task<ContainerdProcess> StartOnHostAsync(string release, string root, string configFile)
    {
        SkipUnlessAvailable(release);
        Assert.SkipWhen(Cluster.WhyNot() is not null, Cluster.WhyNot() ?? "");
        var containerd = new ContainerdProcess(release, isAlone: true);
        containerd._command =
        [
            "unshare", "--mount", "/bin/sh", "-ec", OnHost, root,
            FindProgram("containerd", release)!, "--config", configFile, "--address", containerd.Socket, "--log-level", "debug",
        ];
        await containerd.RunAsync();
        return containerd;
    }

    public static async Task<string> ReadVersionAsync(string? release = null)
    {
        SkipUnlessAvailable(release);

        // "containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+deb12u3"
        var output = await RunToEndAsync(FindProgram("containerd", release)!, ["--version"], Stream.Null);
        return output.Split(' ')[2];
    }

    public Task<string> CtrAsync(params string[] arguments) => CtrAsync("k8s.io", Stream.Null, arguments);

    public Task<string> CtrAsync(string containerdNamespace, Stream input, params string[] arguments) =>
        RunToEndAsync(FindProgram("ctr", _release)!, ["-a", Socket, "-n", containerdNamespace, .. arguments], input);

    /// <summary>Takes away what no image refers to, such as the index of an archive just imported. containerd sends no event of it.</summary>
    public async Task CollectGarbageAsync()
    {
        await CtrAsync("leases", "create", "--id", "any");
        await CtrAsync("leases", "rm", "--sync", "any");
    }

    /// <summary>A client of ctr that writes into the content store as long as the returned stream is open.</summary>
    public Process StartIngest(string reference) => StartCtr("content", "ingest", reference);

    /// <summary>A client of ctr under way, in Kubernetes' namespace.</summary>
    public Process StartCtr(params string[] arguments) => Command.Start(
        FindProgram("ctr", _release)!, ["-a", Socket, "-n", "k8s.io", .. arguments], new() { InheritsOutput = true, InheritsError = true });

    public async Task KillAsync()
    {
        await _guard!.StandardInput.WriteLineAsync("keep");
        await _guard.WaitForExitAsync();
        _guard.Dispose();
        _guard = null;
    }

    public async Task RestartAsync()
    {
        await KillAsync();
        await RunAsync();
    }

    /// <summary>Stops every thread. The signal alone leaves a thread on another processor time to answer a call.</summary>
    public async Task FreezeAsync()
    {
        Signal(ProcessId, Stop).ShouldBe(0);
        await Eventually.IsTrueAsync(
            () => Directory.GetDirectories($"/proc/{ProcessId}/task").All(task => File.ReadAllText($"{task}/stat").Contains(") T ", StringComparison.Ordinal)),
            "every thread stops");
    }

    public void Thaw() => Signal(ProcessId, Continue).ShouldBe(0);

    public async Task RunAsync()
    {
        var daemon = _command ?? [FindProgram("containerd", _release)!, "--config", Path.Combine(_directory, "config.toml")];
        string[] inCgroup = _cgroup is null ? [] : ["/bin/sh", "-ec", "echo $$ >\"$0/cgroup.procs\"; exec \"$@\"", _cgroup];
        string[] arguments = ["-c", Guard, "guard", _directory, _cgroup ?? "", .. inCgroup, .. _isAlone ? s_alone : [], .. daemon];
        _guard = Command.Start("/bin/sh", arguments, new() { InheritsError = true });
        ProcessId = int.Parse((await _guard.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture);
        try
        {
            await Eventually.NoLongerThrowsAsync<ShouldAssertException>(() => CtrAsync("version"));
        }
        catch (ShouldAssertException exception)
        {
            throw new ShouldAssertException($"containerd did not start:\n{await File.ReadAllTextAsync(LogFile)}", exception);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_guard is null)
        {
            Directory.Delete(_directory, recursive: true);
            return;
        }

        _guard.StandardInput.Close();
        await _guard.WaitForExitAsync();
        _guard.Dispose();
    }

    /// <summary>What a release makes of a configuration file and its imports; null when it refuses them.</summary>
    public static async Task<string?> DumpConfigurationAsync(string path, string release)
    {
        SkipUnlessAvailable(release);
        var dump = await Command.RunAsync(
            FindProgram("containerd", release)!, ["--config", path, "config", "dump"], "", CancellationToken.None);
        return dump.ExitCode == 0 ? dump.Output : null;
    }

    /// <summary>Returns the reason why no containerd can be started here, or null.</summary>
    public static string? WhyNot(string? release = null) =>
        !Environment.IsPrivilegedProcess ? "containerd runs as root only"
        : FindProgram("containerd", release) is null || FindProgram("ctr", release) is null
            ? $"containerd {release} or ctr is not installed"
        : null;

    public static void SkipUnlessAvailable(string? release = null) => Assert.SkipWhen(WhyNot(release) is not null, WhyNot(release) ?? "");

    public static string? FindProgram(string name, string? release = null)
    {
        var path = Environment.GetEnvironmentVariable("PATH") ?? "";
        var directories = release switch
        {
            null => s_named ?? path,
            _ when s_named is not null && s_lineOfNamed.Value.GetAwaiter().GetResult() == release => s_named,
            OfMachine => $"{FetchedTo(release)}:{path}",
            _ => FetchedTo(release),
        };
        return directories.Split(':').Select(directory => Path.Combine(directory, name)).FirstOrDefault(File.Exists);
    }

    private static async Task<string?> ReadLineOfNamedAsync()
    {
        var version = (await RunToEndAsync(Path.Combine(s_named!, "containerd"), ["--version"], Stream.Null)).Split(' ')[2].TrimStart('v');
        return version.StartsWith("1.", StringComparison.Ordinal) ? version[..3] : "2.1";
    }

    private static string FetchedTo(string release) => Fetched.At("containerd", release, "usr", "bin");

    private static async Task<string> RunToEndAsync(string program, IEnumerable<string> arguments, Stream input)
    {
        var result = await Command.RunAsync(program, arguments, input, new CommandOptions(), CancellationToken.None);
        result.ExitCode.ShouldBe(0, $"{program} {string.Join(' ', arguments)}: {result.Error}");
        return result.Output;
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Signal(int processId, int signal);
}
