using Microsoft.Win32.SafeHandles;
using Peili.Hosting;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>Tells the agent's own lack of descriptors, memory or CPU from an outage, which would open private images.</summary>
internal static class LocalShortage
{
    /// <summary>A probe needs sockets to containerd, name server, registry and token server, and reads files meanwhile.</summary>
    private const int DescriptorsPerProbe = 16;

    /// <summary>Clients and servers give up a TLS handshake after this time, so a request can then fail in any way.</summary>
    private static readonly TimeSpan s_minBreakingDelay = TimeSpan.FromSeconds(10);

    /// <summary>Returns true if a probe has failed without a status while the agent hardly ran.</summary>
    public static bool OfCpuMayHaveCaused(HostAnswer answer, OwnDelay.Watch watch) =>
        answer is { IsOutage: true, Status: null } && watch.IsMostlyLost
        && (answer.Outcome == HostOutcome.Timeout || watch.Lost > s_minBreakingDelay);

    /// <summary>Returns true if a request has failed for lack of descriptors or memory.</summary>
    public static bool HasCaused(Exception exception) => Errno.IsShortage(exception.GetBaseException());

    /// <summary>
    /// Returns the error if a probe would lack descriptors now; otherwise null. That lack often has no error of its own: a name seems
    /// unknown, a CA untrusted, or containerd's connection is never accepted.
    /// </summary>
    public static IOException? Find()
    {
        var handles = new List<SafeFileHandle>(DescriptorsPerProbe);
        try
        {
            while (handles.Count < DescriptorsPerProbe)
            {
                handles.Add(File.OpenHandle("/dev/null", FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            }

            return null;
        }
        catch (IOException exception)
        {
            return HasCaused(exception) ? new IOException("the agent is short of file descriptors or memory", exception) : null;
        }
        finally
        {
            handles.ForEach(handle => handle.Dispose());
        }
    }
}
