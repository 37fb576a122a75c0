using Peili.Shared;

namespace Peili.Containerd.Daemon;

/// <summary>How a host's containerd was started: its configuration file, environment and proxies, from its process or, where that cannot be seen, from its unit.</summary>
public sealed record DaemonStartup
{
    /// <summary>The configuration file that containerd reads when it is told of none.</summary>
    public const string DefaultConfigFile = "/etc/containerd/config.toml";

    internal const string OwnUnit = "containerd.service";

    /// <summary>The configuration file that it reads, by the host's path; it need not exist. Null when nothing shows which.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>Whether its command line names that file. Then containerd has it, for it does not start without, and where it cannot be seen, that is the viewer's place.</summary>
    public bool IsConfigFileNamed { get; init; }

    /// <summary>Whether containerd's own unit starts it by another program, such as a shell, which does not show that file.</summary>
    public bool IsWrapped { get; init; }

    /// <summary>The systemd unit, such as <c>containerd.service</c>; null for none.</summary>
    public string? Unit { get; init; }

    /// <summary>Its environment; null when neither its process nor a unit shows it.</summary>
    public IReadOnlyDictionary<string, string>? Environment { get; init; }

    /// <summary>Whether that is its process' own. A unit may name files with more of it that cannot be seen, as from a pod.</summary>
    public bool IsEnvironmentWhole { get; init; }

    /// <summary>The proxies of its requests to registries; <see cref="ProxySettings.None"/> when they are unknown.</summary>
    public ProxySettings Proxies => Environment is null ? ProxySettings.None : ProxySettings.FromEnvironment(Environment);

    /// <summary>Finds the containerd that listens on a socket. Works in a container too that has the host's root mounted.</summary>
    /// <param name="host">The host.</param>
    /// <param name="socketPath">The host's path of the socket.</param>
    /// <param name="units">Units that may start it; they count when it does not run or its process cannot be seen.</param>
    /// <returns>Null when nothing shows how it is started.</returns>
    public static DaemonStartup? Find(HostRoot host, string socketPath, params IReadOnlyList<string> units)
    {
        if (HostProcess.Find(host, socketPath) is { } process)
        {
            var (started, environment) = (process.Unit, process.Environment);
            return new DaemonStartup
            {
                ConfigFile = process.ConfigFile,
                IsConfigFileNamed = process.Command.IsConfigFileNamed,
                Unit = started,
                Environment = environment ?? (started is null ? null : ReadUnit(host, started)?.Environment),
                IsEnvironmentWhole = environment is not null,
            };
        }

        return units.Select(unit => FromUnit(host, unit)).FirstOrDefault(startup => startup is not null);
    }

    /// <summary>Whether somebody listens on a socket of the host.</summary>
    public static bool IsRunning(HostRoot host, string socketPath) => HostProcess.PeerOf(host.At(socketPath)) is not null;

    private static DaemonStartup? FromUnit(HostRoot host, string name)
    {
        if (ReadUnit(host, name) is not { } unit)
        {
            return null;
        }

        var containerd = unit.Containerd;
        return new DaemonStartup
        {
            ConfigFile = containerd is null ? null : Path.GetFullPath(containerd.ConfigFile, "/"),
            IsWrapped = name == OwnUnit && unit.HidesConfigFile,
            Unit = name,
            Environment = unit.Environment,
        };
    }

    private static SystemdUnit? ReadUnit(HostRoot host, string name)
    {
        try
        {
            return SystemdUnit.Find(host, name);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Not this process' to read: then the unit shows nothing.
            return null;
        }
    }
}
