namespace Peili.Hosting;

/// <summary>Runs a host from start to stop.</summary>
public static class HostRun
{
    /// <summary>Starts the host and waits for its shutdown. No hosted service runs when this returns or throws.</summary>
    /// <remarks>A host that fails to start leaves its earlier services running, and they would then use disposed objects.</remarks>
    public static async Task RunUntilStoppedAsync(this IHost host, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(host);
        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        try
        {
            await host.StartAsync(cancellationToken);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // SIGTERM during the start is a stop like any other.
            await host.StopAsync(CancellationToken.None);
            return;
        }
        catch
        {
            await host.StopAsync(CancellationToken.None);
            throw;
        }

        await host.WaitForShutdownAsync(cancellationToken);
    }
}
