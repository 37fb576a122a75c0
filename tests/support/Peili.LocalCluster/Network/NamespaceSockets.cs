using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Network;

/// <summary>
/// Makes sockets in another network namespace. A socket belongs for good to the namespace of the thread that made it, whoever uses
/// it afterwards; so one short-lived thread goes there, makes the socket and ends, and no other code ever runs there.
/// </summary>
internal sealed class NamespaceSockets(int processId) : IDisposable
{
    private readonly SafeFileHandle _networkNamespace =
        File.OpenHandle($"/proc/{processId}/ns/net", FileMode.Open, FileAccess.Read, FileShare.ReadWrite);

    public void Dispose() => _networkNamespace.Dispose();

    /// <summary>A new socket, for TCP by default.</summary>
    /// <exception cref="Win32Exception">The kernel refused.</exception>
    internal Socket Create(AddressFamily family, int type = NativeMethods.StreamSocketCloseOnExec)
    {
        const int internet = 2;
        const int internet6 = 10;
        return Create(family == AddressFamily.InterNetworkV6 ? internet6 : internet, type, protocol: 0);
    }

    /// <summary>Creates a socket that receives the packets of all devices.</summary>
    internal Socket CreateForPackets()
    {
        const int packet = 17;
        const short everyProtocol = 3;
        return Create(packet, NativeMethods.DatagramSocketCloseOnExec, System.Net.IPAddress.HostToNetworkOrder(everyProtocol));
    }

    private Socket Create(int domain, int type, int protocol)
    {
        var descriptor = RunInside(() => NativeMethods.CreateSocket(domain, type, protocol) is var created and >= 0
            ? created
            : throw new Win32Exception(Marshal.GetLastPInvokeError(), "socket"));
        return new Socket(new SafeSocketHandle(descriptor, ownsHandle: true));
    }

    /// <summary>Creates a TUN device. Each read and write of the stream is one IP packet.</summary>
    /// <exception cref="Win32Exception">The kernel refused.</exception>
    internal FileStream CreateTunnel(string name) => RunInside(() =>
    {
        const nuint tunSetIff = 0x400454CA;
        const short tunWithoutPacketInfo = 0x1001;
        var handle = File.OpenHandle("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var request = new byte[40]; // struct ifreq: 16 bytes of name, then the flags
        Encoding.ASCII.GetBytes(name, request);
        BitConverter.TryWriteBytes(request.AsSpan(16), tunWithoutPacketInfo);
        if (NativeMethods.Control(handle, tunSetIff, request) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            handle.Dispose();
            throw new Win32Exception(error, "TUNSETIFF");
        }

        return new FileStream(handle, FileAccess.ReadWrite, bufferSize: 0);
    });

    private T RunInside<T>(Func<T> create)
    {
        T? created = default;
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                created = NativeMethods.SetNamespace(_networkNamespace, NativeMethods.CloneNewNetwork) == 0
                    ? create()
                    : throw new Win32Exception(Marshal.GetLastPInvokeError(), "setns");
            }
            catch (Exception exception) when (exception is Win32Exception or IOException or UnauthorizedAccessException)
            {
                failure = ExceptionDispatchInfo.Capture(exception);
            }
        });
        thread.Start();
        thread.Join();
        failure?.Throw();
        return created!;
    }
}
