using System.Net.Sockets;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>
/// A fake that makes a real containerd read <c>_default/hosts.toml</c> differently. It forwards containerd's socket. Before each
/// request it copies the agent's file, changed, to the folder that containerd reads.
/// </summary>
internal sealed class FaultyHostsReader : IAsyncDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _ending = new();
    private readonly Lock _copying = new();
    private readonly ContainerdProcess _containerd;
    private readonly Func<string> _read;
    private readonly Task _running;

    /// <param name="containerd">One with a CRI.</param>
    /// <param name="socket">The socket for the agent.</param>
    /// <param name="read">Returns the text that containerd gets.</param>
    public FaultyHostsReader(ContainerdProcess containerd, string socket, Func<string> read)
    {
        (_containerd, _read) = (containerd, read);
        _listener.Bind(new UnixDomainSocketEndPoint(socket));
        _listener.Listen();
        _running = AcceptAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _running;
        _listener.Dispose();
        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.Add(ForwardAsync(await _listener.AcceptAsync(_ending.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ForwardAsync(Socket agent)
    {
        using var accepted = agent;
        using var daemon = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await daemon.ConnectAsync(new UnixDomainSocketEndPoint(_containerd.Socket));
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(_ending.Token);
        await Task.WhenAll(PumpAsync(agent, daemon, Copy, closed), PumpAsync(daemon, agent, null, closed));
    }

    private static async Task PumpAsync(Socket from, Socket to, Action? before, CancellationTokenSource closed)
    {
        var buffer = new byte[16 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer, closed.Token) is > 0 and var length)
            {
                before?.Invoke();
                await to.SendAsync(buffer.AsMemory(0, length), closed.Token);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or SocketException)
        {
            // One side has closed the connection.
        }

        await closed.CancelAsync();
    }

    private void Copy()
    {
        lock (_copying)
        {
            var file = Path.Combine(Directory.CreateDirectory(Path.Combine(_containerd.HostsDirectory, "_default")).FullName, "hosts.toml");
            File.WriteAllText($"{file}.new", _read());
            File.Move($"{file}.new", file, overwrite: true);
        }
    }
}
