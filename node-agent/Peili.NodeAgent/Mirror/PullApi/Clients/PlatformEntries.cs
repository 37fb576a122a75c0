using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Mirror.PullApi.Clients;

/// <summary>Finds the hosts entries that send containerd to the agent without the secret. Thread-safe.</summary>
internal sealed class PlatformEntries(AgentOptions options, TimeProvider time)
{
    /// <summary>A file can change and keep its time and length.</summary>
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(5);

    private readonly Uri _agent = HostsTarget.AgentUrl(options.RegistryAddress);
    private readonly PlatformHosts? _platform = options.HostsDirectory is null ? null : new PlatformHosts(options);
    private volatile Reading? _last;

    /// <summary>True if there is such an entry now, or if the agent writes no entries of its own.</summary>
    public bool Exist()
    {
        if (_platform is null || _platform.IsOnlyWriter)
        {
            return true;
        }

        var reading = _last;
        if (reading is null || time.GetElapsedTime(reading.Time) > s_maxAge || reading.Files.HasChanged())
        {
            reading = Read();
            _last = reading;
        }

        return reading.HasEntry;
    }

    /// <summary>Returns a registry whose own folder has such an entry; null if there is none.</summary>
    /// <remarks>A folder that cannot be read is left out. The node's checks report it.</remarks>
    public string? FindRegistry() => options.HostsDirectory is { } directory
        ? RegistryHosts.ReadAll(new ObservedHost(), [directory], ReleaseNumber.Newest, unreadable: _ => { })
            .FirstOrDefault(registry => registry.Registry != HostsDirectory.Default && HasEntry(registry))?.Registry
        : null;

    private Reading Read()
    {
        var started = time.GetTimestamp();
        var files = new ObservedHost();
        return new Reading(files, started, HasEntry(files));
    }

    /// <summary>containerd may read a file that the agent cannot, so such a file counts as an entry.</summary>
    private bool HasEntry(ObservedHost files)
    {
        try
        {
            return RegistryHosts.ReadAll(files, [options.HostsDirectory!], ReleaseNumber.Newest).Any(HasEntry);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return true;
        }
    }

    /// <summary>Without a fallback to the registry, the agent's own last entry has the certificate, but no secret.</summary>
    private bool HasEntry(RegistryHosts registry) => registry.InForce.Hosts
        .Where(host => host.InlineCertificate is null)
        .Any(host => host.IsAt(_agent) && !host.Headers.ContainsKey(RegistrySecretFile.HeaderName));

    private sealed record Reading(ObservedHost Files, long Time, bool HasEntry);
}
