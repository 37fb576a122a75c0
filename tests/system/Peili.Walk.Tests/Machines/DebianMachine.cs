using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Machines;

/// <summary>A Debian system that boots systemd on a <see cref="Machine"/>. provision.sh installs it, and boot.sh starts it.</summary>
internal sealed class DebianMachine(Site site, Machine machine) : IAsyncDisposable
{
    private const string SearchPath = "PATH=/usr/local/bin:/usr/sbin:/usr/bin";

    private static readonly Poll s_poll = new(Site.Deadline, TimeSpan.FromMilliseconds(500));

    private MachineProcess? _boot;

    public Machine Machine => machine;

    private string Folder => Path.Combine(site.Folder, machine.Name);

    private int? SystemdProcessId => _boot is null ? null : ProcessTree.FirstChildOf(_boot.Id);

    /// <summary>Installs Debian with this containerd in place of its own.</summary>
    public async Task ProvisionAsync(ContainerdRelease release)
    {
        var variables = new Dictionary<string, string>
        {
            ["ARCHIVE"] = MachineFiles.PathOf("root.tar"),
            ["CONTAINERD"] = Path.GetDirectoryName(ContainerdInstallation.Find(release).Program)!,
            ["AUTHORITY"] = site.AuthorityFile,
            ["HOSTS"] = site.Cluster.HostsFile,
            ["REGISTRY"] = SystemImages.Registry,
            ["GATEWAY"] = site.Cluster.Upstream.Machine.Address.ToString(),
        };
        var result = await site.RunAsync(ScriptOf("provision.sh"), [Folder, machine.Name], new CommandOptions { Environment = variables });
        result.OutputOrThrow($"provisioning {machine.Name}");
    }

    /// <summary>Appends to a file of the machine, or creates it. Returns its path on this machine.</summary>
    public string Append(string path, string text)
    {
        var file = PreparePath(path);
        File.AppendAllText(file, text + "\n");
        return file;
    }

    public string Read(string path) => File.ReadAllText(PathOf(path));

    /// <summary>Copies programs of this machine into a folder of the machine.</summary>
    public void Install(string folder, params string[] programs)
    {
        foreach (var program in programs)
        {
            File.Copy(program, PreparePath($"{folder}/{Path.GetFileName(program)}"));
        }
    }

    /// <summary>Boots the machine, and waits until its containerd responds.</summary>
    public async Task BootAsync()
    {
        site.Log($"{machine.Name} boots");
        string[] arguments = [Folder, $"peili-{site.Cluster.Id}-{machine.Name}"];
        var boot = _boot = await machine.StartProcessAsync(ScriptOf("boot.sh"), arguments, cancellationToken: Site.Cancellation);
        await s_poll.UntilReadyAsync(
            async () => HasSystemd() && (await RunQuietlyAsync("ctr --connect-timeout 1s version")).ExitCode == 0,
            () => boot.Exited.IsCompleted,
            () => $"{machine.Name} did not boot:\n{boot.Error}\n{boot.Output}",
            Site.Cancellation);
    }

    public async Task ShutDownAsync()
    {
        // The command's own result does not count, because the shutdown may kill it.
        await RunAsync("systemctl poweroff");
        await _boot!.Exited.WaitAsync(Site.Deadline, Site.Cancellation);
        await _boot.DisposeAsync();
        _boot = null;
    }

    /// <summary>Runs a shell script on the machine, as root.</summary>
    public Task<CommandResult> RunAsync(string script) => site.RunAsync("nsenter", Enter(script));

    public async Task<string> ReadLogsAsync()
    {
        if (!HasSystemd())
        {
            return $"{machine.Name} is not running";
        }

        var journal = await RunQuietlyAsync("journalctl --no-pager --merge");
        return journal.Output + journal.Error;
    }

    public async ValueTask DisposeAsync()
    {
        await machine.DisposeAsync();
        await (_boot?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private static string ScriptOf(string name) => Checkout.PathOf("tests", "system", "Peili.Walk.Tests", "Machines", name);

    /// <summary>Returns true once boot.sh has changed the root. Before that, a script would run on this machine's files.</summary>
    private bool HasSystemd()
    {
        try
        {
            return SystemdProcessId is { } process && File.ReadAllText($"/proc/{process}/comm") == "systemd\n";
        }
        catch (IOException)
        {
            return false; // the process has ended
        }
    }

    private Task<CommandResult> RunQuietlyAsync(string script) => Site.RunQuietlyAsync("nsenter", Enter(script));

    private string[] Enter(string script)
    {
        var systemd = SystemdProcessId ?? throw new InvalidOperationException($"{machine.Name} is not running");
        return [$"--target={systemd}", "--all", "/usr/bin/env", "--ignore-environment", SearchPath, "HOME=/root", "sh", "-ec", script];
    }

    private string PathOf(string path) => Path.Join(Folder, "root", path);

    private string PreparePath(string path)
    {
        var file = PathOf(path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        return file;
    }
}
