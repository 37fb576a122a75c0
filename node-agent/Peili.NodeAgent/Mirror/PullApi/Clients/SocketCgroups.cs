using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Peili.NodeAgent.Mirror.PullApi.Clients;

/// <summary>Reads the cgroup v2 of a TCP socket, as <c>ss --cgroup</c> does. Needs Linux 5.8, and no capability.</summary>
/// <remarks>The layouts are those of linux/netlink.h and linux/inet_diag.h.</remarks>
internal static partial class SocketCgroups
{
    private const int Netlink = 16;
    private const int DatagramCloseOnExec = 2 | 0x80000;
    private const int SockDiag = 4;
    private const int DontWait = 0x40;
    private const ushort DiagByFamily = 20;
    private const ushort IsRequest = 1;
    private const byte Inet = 2;
    private const byte Inet6 = 10;
    private const byte Tcp = 6;
    private const byte Listening = 10;
    private const ushort CgroupAttribute = 21;

    private const int HeaderLength = 16;
    private const int RequestLength = HeaderLength + 56;
    private const int AttributesStart = HeaderLength + 72;
    private const int AttributeHeaderLength = 4;
    private const int MaxReplyLength = 1024;

    /// <summary>Returns the cgroup ID of a connection's client; null unless a process of this network namespace holds it.</summary>
    public static ulong? OfClient(ConnectionInfo connection) => connection is { RemoteIpAddress: { } client, LocalIpAddress: { } server }
        ? Find(new IPEndPoint(client, connection.RemotePort), new IPEndPoint(server, connection.LocalPort))
        : null;

    /// <summary>Returns the cgroup ID of this process' end of a connection.</summary>
    public static ulong? OfServer(ConnectionInfo connection) => connection is { RemoteIpAddress: { } client, LocalIpAddress: { } server }
        ? Find(new IPEndPoint(server, connection.LocalPort), new IPEndPoint(client, connection.RemotePort))
        : null;

    private static ulong? Find(IPEndPoint own, IPEndPoint other)
    {
        var descriptor = Socket(Netlink, DatagramCloseOnExec, SockDiag);
        if (descriptor < 0)
        {
            return null;
        }

        using var closing = new SafeFileHandle(descriptor, ownsHandle: true);
        Span<byte> request = stackalloc byte[RequestLength];
        WriteRequest(request, own, other);
        if (Send(descriptor, request, RequestLength, flags: 0) != RequestLength)
        {
            return null;
        }

        // The kernel has queued its reply before send returns.
        Span<byte> reply = stackalloc byte[MaxReplyLength];
        var length = (int)Receive(descriptor, reply, MaxReplyLength, DontWait);
        return length < AttributesStart ? null : ReadCgroup(reply[..length]);
    }

    /// <summary>Names one socket, which costs one hash lookup. An IPv4 lookup also finds an IPv6 socket with mapped addresses.</summary>
    private static void WriteRequest(Span<byte> request, IPEndPoint own, IPEndPoint other)
    {
        request.Clear();
        MemoryMarshal.Write(request, RequestLength);
        MemoryMarshal.Write(request[4..], DiagByFamily);
        MemoryMarshal.Write(request[6..], IsRequest);

        var body = request[HeaderLength..];
        body[0] = Unmap(own.Address).AddressFamily == AddressFamily.InterNetwork ? Inet : Inet6;
        body[1] = Tcp;
        var states = body[4..8];
        states.Fill(byte.MaxValue);

        var id = body[8..];
        BinaryPrimitives.WriteUInt16BigEndian(id, (ushort)own.Port);
        BinaryPrimitives.WriteUInt16BigEndian(id[2..], (ushort)other.Port);
        Unmap(own.Address).TryWriteBytes(id[4..20], out _);
        Unmap(other.Address).TryWriteBytes(id[20..36], out _);
        var anyCookie = id[40..48];
        anyCookie.Fill(byte.MaxValue);
    }

    private static ulong? ReadCgroup(ReadOnlySpan<byte> reply)
    {
        // Without such a connection, the kernel reports an error, or a listener on the client's port.
        if (MemoryMarshal.Read<ushort>(reply[4..]) != DiagByFamily || reply[HeaderLength + 1] == Listening)
        {
            return null;
        }

        var offset = AttributesStart;
        while (offset + AttributeHeaderLength + sizeof(ulong) <= reply.Length)
        {
            if (MemoryMarshal.Read<ushort>(reply[(offset + 2)..]) == CgroupAttribute)
            {
                return MemoryMarshal.Read<ulong>(reply[(offset + AttributeHeaderLength)..]);
            }

            var length = Math.Max(AttributeHeaderLength, (int)MemoryMarshal.Read<ushort>(reply[offset..]));
            offset += (length + 3) & ~3;
        }

        return null;
    }

    private static IPAddress Unmap(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int Socket(int domain, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(int descriptor, ReadOnlySpan<byte> buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "recv")]
    private static partial nint Receive(int descriptor, Span<byte> buffer, nint length, int flags);
}
