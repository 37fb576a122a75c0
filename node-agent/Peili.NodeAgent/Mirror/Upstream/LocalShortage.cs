using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>Tells the agent's own lack of descriptors or memory from an outage, which would open private images.</summary>
internal static class LocalShortage
{
    /// <summary>A probe needs sockets to containerd, name server, registry and token server, and reads files meanwhile.</summary>
    private const int DescriptorsPerProbe = 16;

    private const int OutOfMemory = 12;
    private const int SystemOutOfFiles = 23;
    private const int ProcessOutOfFiles = 24;
    private const int OutOfBuffers = 105;

    /// <summary>Returns true if a request has failed for that reason.</summary>
    public static bool HasCaused(Exception exception) => exception.GetBaseException() switch
    {
        OutOfMemoryException => true,
        SocketException socket => IsShortage(socket.NativeErrorCode),
        IOException file => IsShortage(file.HResult),
        _ => false,
    };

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

    private static bool IsShortage(int errno) => errno is OutOfMemory or SystemOutOfFiles or ProcessOutOfFiles or OutOfBuffers;
}
