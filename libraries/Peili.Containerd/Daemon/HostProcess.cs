using System.Globalization;
using System.Net.Sockets;
using Peili.Containerd.Toml;

namespace Peili.Containerd.Daemon;

/// <summary>A containerd that runs, as the kernel shows it under <c>/proc</c>.</summary>
/// <param name="Folder">Its folder there, as this process finds it.</param>
/// <param name="Id">Its number there.</param>
/// <param name="Command">Its command line.</param>
internal sealed record HostProcess(string Folder, int Id, CommandLine Command)
{
    private const int SolSocket = 1;
    private const int SoPeerCred = 17;
    private const int MaxConfigLength = 4 * 1024 * 1024;
    private const string DefaultSocket = "/run/containerd/containerd.sock";
    private const string K3sSocket = "/run/k3s/containerd/containerd.sock";

    /// <summary>The unit that systemd started it as, such as <c>containerd.service</c>; null for none.</summary>
    public string? Unit => ReadOrNull(() => File.ReadAllLines(Path.Combine(Folder, "cgroup")))?
        .SelectMany(line => line.Split('/')).LastOrDefault(step => step.EndsWith(".service", StringComparison.Ordinal) && !step.StartsWith("user@", StringComparison.Ordinal));

    /// <summary>Its environment; null if a process title erased it, or without the capability SYS_PTRACE in a container.</summary>
    public IReadOnlyDictionary<string, string>? Environment => Command.IsErased ? null
        : ReadOrNull(() => Strings(File.ReadAllText(Path.Combine(Folder, "environ"))))?
        .Select(variable => variable.Split('=', 2)).Where(variable => variable.Length == 2)
        .DistinctBy(variable => variable[0]).ToDictionary(variable => variable[0], variable => variable[1], StringComparer.Ordinal);

    /// <summary>The configuration file, by the host's path; null if a process title erased the arguments.</summary>
    public string? ConfigFile => Command.IsErased ? null : Path.GetFullPath(Command.ConfigFile, WorkingDirectory);

    /// <summary>A daemon's is the root unless the kernel shows another one.</summary>
    private string WorkingDirectory => ReadOrNull(() => new FileInfo(Path.Combine(Folder, "cwd")).LinkTarget) is ['/', ..] folder ? folder : "/";

    /// <summary>True in a nested PID namespace: the kernel lists one process ID for each level. Its paths are not the host's.</summary>
    private bool IsInContainer => ReadOrNull(() => File.ReadAllLines(Path.Combine(Folder, "status")))?
        .Any(line => line.Split('\t') is ["NSpid:", _, _, ..]) == true;

    /// <summary>Finds the one that listens on a socket.</summary>
    /// <returns>Null when none does, or it cannot be seen from here: a container without the host's processes.</returns>
    public static HostProcess? Find(HostRoot host, string socketPath) =>
        PeerOf(host.At(socketPath)) is > 0 and var id && Read("/proc", id) is { Command.IsContainerd: true } peer ? peer : FindByName(host, socketPath);

    /// <summary>The process at the other end, 0 when it cannot be seen from here; null when nobody listens.</summary>
    public static int? PeerOf(string socket)
    {
        if (!Path.Exists(socket))
        {
            return null;
        }

        try
        {
            using var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            connection.Connect(new UnixDomainSocketEndPoint(socket));
            var credentials = new byte[12];
            return connection.GetRawSocketOption(SolSocket, SoPeerCred, credentials) >= sizeof(int) ? BitConverter.ToInt32(credentials) : 0;
        }
        catch (SocketException)
        {
            // Nobody listens, or another user's.
            return null;
        }
        catch (ArgumentOutOfRangeException)
        {
            // A path longer than a socket's address can be.
            return null;
        }
    }

    /// <summary>Looks through the host's processes, for a container that has the host's root but not its processes' numbers.</summary>
    public static HostProcess? FindByName(HostRoot host, string socketPath)
    {
        // Not asked of a host that remembers what was looked at: this folder changes all the time.
        var processes = host.IsMounted ? host.At("/proc") : "/proc";
        return !Directory.Exists(processes) ? null : Directory.EnumerateDirectories(processes)
            .Select(folder => int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? Read(processes, id) : null)
            .OfType<HostProcess>()
            .FirstOrDefault(process => process is { Command.IsContainerd: true, IsInContainer: false }
                && host.At(process.AddressIn(host)) == host.At(socketPath));
    }

    private string AddressIn(HostRoot host) =>
        ConfigFile is { } file ? Command.Address ?? AddressOf(host.At(file)) ?? DefaultSocket : K3sSocket;

    private static string? AddressOf(string configFile) =>
        ReadOrNull(() => new FileInfo(configFile) is { Exists: true, Length: <= MaxConfigLength } ? File.ReadAllBytes(configFile) : null) is { } text
        && TomlDocument.TryParse(text, out var document, out _)
        && (document.Find("plugins", "io.containerd.server.v1.grpc", "address") ?? document.Find("grpc", "address")) is TomlScalar { Value: string { Length: > 0 } address }
            ? address
            : null;

    private static HostProcess? Read(string processes, int id)
    {
        var folder = Path.Combine(processes, id.ToString(CultureInfo.InvariantCulture));
        return ReadOrNull(() => Strings(File.ReadAllText(Path.Combine(folder, "cmdline")))) is { Length: > 0 } arguments
            ? new HostProcess(folder, id, new CommandLine(arguments))
            : null;
    }

    private static string[] Strings(string text) => text.TrimEnd('\0') is { Length: > 0 } all ? all.Split('\0') : [];

    /// <summary>A process may end at any moment, and may belong to somebody else.</summary>
    private static T? ReadOrNull<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
