using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>Creating certs.d among the drop-ins of k0s restarts containerd. An agent does that only if config_path names it.</summary>
internal static class K0sHostsFolder
{
    /// <summary>Returns why the agent must not create the directory; null if it may, or if it exists.</summary>
    public static string? FindObstacle(HostRoot host, string directory, ReleaseNumber? release)
    {
        if (!K0sWatch.SeesCreationOf(host, directory))
        {
            return null;
        }

        var reading = HostsReading.Find(host, K0sDropIn.MainFile, directory, release, K0sDropIn.Folder);
        var named = reading.Folders.Concat(reading.IgnoredList?.Split(':') ?? []);
        return named.Any(folder => host.IsSame(folder, directory))
            ? null
            : $"The agent waits until config_path names {directory}, because k0s restarts containerd when that directory is created.";
    }
}
