namespace Peili.Containerd.Daemon;

/// <summary>The PATH of a host's containerd.</summary>
public sealed class SearchPath
{
    private const string OfSystemd = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly HostRoot _host;
    private readonly string _folders;

    private SearchPath(HostRoot host, string folders) => (_host, _folders) = (host, folders);

    /// <summary>Finds it.</summary>
    /// <returns>Null where it is not known, or its folders cannot be seen from here, as from the agent's pod.</returns>
    public static SearchPath? Of(HostRoot host, DaemonStartup startup)
    {
        // A platform or a script that starts containerd adds folders which its unit does not show.
        var folders = startup switch
        {
            { Environment: { } environment, IsEnvironmentWhole: true } => environment.GetValueOrDefault("PATH", ""),
            { Environment: { } environment, Unit: DaemonStartup.OwnUnit, IsWrapped: false } => environment.GetValueOrDefault("PATH", OfSystemd),
            _ => "",
        };
        var path = new SearchPath(host, folders);
        return path.Has("containerd-shim-runc-v2") || path.Has("runc") ? path : null;
    }

    /// <summary>Whether containerd finds a program. It runs none from a relative folder.</summary>
    public bool Has(string program) => _folders.Split(':').Any(folder => folder.StartsWith('/') && IsProgram($"{folder}/{program}"));

    /// <inheritdoc/>
    public override string ToString() => _folders;

    private bool IsProgram(string path)
    {
        try
        {
            return _host.At(path) is var file && File.Exists(file) && (File.GetUnixFileMode(file) & Executable) != UnixFileMode.None;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A link that leads nowhere, or in a circle.
            return false;
        }
    }
}
