using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Peili.NodeAgent.Hosting;

/// <summary>Lets one port answer both TLS and plain HTTP. The client's first byte tells them apart.</summary>
internal static class OptionalTls
{
    /// <summary>The type of a TLS record that carries a handshake. No HTTP method begins with it.</summary>
    private const byte HandshakeRecord = 0x16;

    /// <summary>Adds the middleware of <paramref name="useTls"/>, and leads plain connections past it.</summary>
    /// <param name="endpoint">The port.</param>
    /// <param name="useTls">Adds what TLS connections go through.</param>
    /// <param name="timeout">How long a new connection may stay silent.</param>
    public static void Use(ListenOptions endpoint, Action<ListenOptions> useTls, TimeSpan timeout)
    {
        // Kestrel builds the middleware from the last to the first.
        ConnectionDelegate? plain = null;
        endpoint.Use(tls => async connection =>
        {
            if (await PeekAsync(connection, timeout) is { } first)
            {
                await (first == HandshakeRecord ? tls : plain!)(connection);
            }
        });
        useTls(endpoint);
        endpoint.Use(next => plain = next);
    }

    /// <summary>Returns the first byte without consuming it; null if the connection ends first, or the agent stops.</summary>
    private static async Task<byte?> PeekAsync(ConnectionContext connection, TimeSpan timeout)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()!.ConnectionClosedRequested;
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        waiting.CancelAfter(timeout);
        try
        {
            var input = connection.Transport.Input;
            var read = await input.ReadAsync(waiting.Token);
            byte? first = read.Buffer.IsEmpty ? null : read.Buffer.FirstSpan[0];
            input.AdvanceTo(read.Buffer.Start);
            return first;
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            return null;
        }
    }
}
