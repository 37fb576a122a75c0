using System.Diagnostics;
using Peili.LocalCluster.Processes;

namespace Peili.Demo.Loopback;

/// <summary>A temporary folder, and daemons that run in it. All of them go with this process, also if it is killed.</summary>
internal sealed class Workspace : IAsyncDisposable
{
    // A guard's standard input closes when this process ends. Each daemon shares a lock on the folder, which its removal waits for.
    private const string DaemonGuard =
        """
        trap '' INT TERM HUP
        exec 9<"$1" 8>"$2" 2>&8
        flock -s 9
        shift 2
        "$@" </dev/null 7>&1 >&8 &
        exec >&8
        read -r _
        kill -KILL $!
        wait
        """;

    private const string FolderGuard = """trap '' INT TERM HUP; read -r _; exec 9<"$1"; flock 9; rm -rf -- "$1";""";

    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(30);

    private readonly List<Process> _guards = [];

    public Workspace() => _guards.Add(Command.Start("sh", ["-c", FolderGuard, "guard", Folder]));

    public string Folder { get; } = Directory.CreateTempSubdirectory("peili-demo-").FullName;

    /// <summary>Starts a daemon. The task ends when it exits, because only the daemon keeps the guard's output open.</summary>
    public Task RunDaemonAsync(string logFile, string program, IEnumerable<string> arguments)
    {
        var options = new CommandOptions { WorkingDirectory = Folder };
        var guard = Command.Start("sh", ["-c", DaemonGuard, "guard", Folder, logFile, program, .. arguments], options);
        _guards.Add(guard);
        return guard.StandardOutput.ReadToEndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _guards.ForEach(guard => guard.StandardInput.Close());
        await Task.WhenAll(_guards.Select(guard => guard.WaitForExitAsync())).WaitAsync(s_stopTimeout);
        _guards.ForEach(guard => guard.Dispose());
    }
}
