using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Peili.Pulls.Tests.Outages.Registries;

/// <summary>A DNS server (RFC 1035) that answers A and AAAA queries with a TTL of 0.</summary>
internal sealed class NameServer : IAsyncDisposable
{
    public const int NoError = 0;
    public const int ServerFailure = 2;
    public const int NameError = 3;

    private const int HeaderLength = 12;

    private readonly Socket _socket;
    private readonly Func<string, (int Code, IPAddress[] Addresses)?> _resolve;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _serving;

    /// <param name="socket">A bound UDP socket, which the server then owns.</param>
    /// <param name="resolve">Returns the answer for a name, or null to drop the query.</param>
    public NameServer(Socket socket, Func<string, (int Code, IPAddress[] Addresses)?> resolve)
    {
        (_socket, _resolve) = (socket, resolve);
        _serving = ServeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _serving;
        _socket.Dispose();
        _stopping.Dispose();
    }

    private async Task ServeAsync()
    {
        var query = new byte[1500];
        try
        {
            while (true)
            {
                var received = await _socket.ReceiveFromAsync(query, new IPEndPoint(IPAddress.Any, 0), _stopping.Token);
                if (Answer(query) is { } answer)
                {
                    await _socket.SendToAsync(answer, received.RemoteEndPoint, _stopping.Token);
                }
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // Disposed.
        }
    }

    private byte[]? Answer(byte[] query)
    {
        var labels = new List<string>();
        var end = HeaderLength;
        for (; query[end] != 0; end += query[end] + 1)
        {
            labels.Add(Encoding.ASCII.GetString(query, end + 1, query[end]));
        }

        if (_resolve(string.Join('.', labels)) is not var (code, addresses))
        {
            return null;
        }

        var type = BinaryPrimitives.ReadUInt16BigEndian(query.AsSpan(end + 1));
        var records = addresses.Select(address => address.GetAddressBytes()).Where(bytes => (type, bytes.Length) is (1, 4) or (28, 16))
            .Select(bytes => (byte[])[0xc0, HeaderLength, 0, (byte)type, 0, 1, 0, 0, 0, 0, 0, (byte)bytes.Length, .. bytes]).ToArray();
        return
        [
            query[0], query[1], 0x81, (byte)(0x80 | code), 0, 1, 0, (byte)records.Length, 0, 0, 0, 0,
            .. query[HeaderLength..(end + 5)], .. records.SelectMany(record => record),
        ];
    }
}
