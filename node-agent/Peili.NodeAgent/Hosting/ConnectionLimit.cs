using Microsoft.AspNetCore.Connections;

namespace Peili.NodeAgent.Hosting;

/// <summary>Closes the connections of one listener beyond a number.</summary>
internal sealed class ConnectionLimit(int limit)
{
    private int _open;

    public async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            if (Interlocked.Increment(ref _open) <= limit)
            {
                await next(connection);
            }
            else
            {
                connection.Abort();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }
}
