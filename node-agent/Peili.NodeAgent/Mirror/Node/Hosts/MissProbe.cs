using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Peili.Containerd.Cri;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>
/// Tests whether containerd falls back to the registry after a miss. containerd pulls a random digest from a temporary listener on
/// loopback, for which it reads the hosts of <c>_default</c>. No real registry takes part, so an outage does not change the result.
/// </summary>
internal sealed partial class MissProbe(AgentOptions options, TimeProvider time, ILogger<MissProbe> logger)
{
    private const string Repository = $"{ProbeLog.Prefix}miss";
    private const string PathPrefix = $"/v2/{Repository}/";

    /// <summary>containerd waits 30 s for a mirror that drops packets, and asks it twice.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private volatile bool _wasResolved;

    /// <summary>Whether a request on the registry listener belongs to the probe.</summary>
    public static bool Has(PathString path) => path.Value?.StartsWith(PathPrefix, StringComparison.Ordinal) == true;

    /// <summary>
    /// Answers such a request with a miss. A redirect or a request of the agent would reach the listener in containerd's place.
    /// </summary>
    public Task HandleAsync(HttpContext http)
    {
        // containerd resolves by HEAD. It downloads only what some mirror claimed to have.
        if (HttpMethods.IsGet(http.Request.Method))
        {
            _wasResolved = true;
        }

        http.Response.StatusCode = StatusCodes.Status404NotFound;
        http.Response.ContentLength = 0;
        return Task.CompletedTask;
    }

    /// <summary>Runs one pull. Calls must not overlap.</summary>
    /// <param name="hasMirrors">Whether hosts.toml has hosts besides the agent. Any error but "not found" may then be their outage.</param>
    /// <param name="cancellationToken">Cancels the pull.</param>
    public Task<MissResult> RunAsync(bool hasMirrors, CancellationToken cancellationToken)
    {
        _wasResolved = false;
        return RunAsync(hasMirrors, hostsDirectory: null, cancellationToken);
    }

    /// <summary>Tests whether containerd reads a hosts directory at all: only a temporary folder in it leads to the listener.</summary>
    /// <exception cref="IOException">The folder cannot be written.</exception>
    public Task<MissResult> RunThroughAsync(string hostsDirectory, CancellationToken cancellationToken) =>
        RunAsync(hasMirrors: false, hostsDirectory, cancellationToken);

    private async Task<MissResult> RunAsync(bool hasMirrors, string? hostsDirectory, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            // Fails without a CRI, and while it is starting.
            using var cri = new CriClient(options.ContainerdSocket);
            await cri.GetSettingsAsync(ending.Token);

            using var registry = new TcpListener(IPAddress.Loopback, 0);
            registry.Start();
            using var folder = hostsDirectory is null ? null : ProbeFolder.Create(hostsDirectory, new($"http://{registry.LocalEndpoint}"));
            var pull = PullAsync(cri, folder?.Registry ?? $"{registry.LocalEndpoint}", ending.Token);
            var isReached = await AcceptAsync(registry, pull);
            return (isReached, await pull) switch
            {
                (true, _) => MissResult.Reached,
                (_, StatusCode.NotFound) when !_wasResolved => MissResult.Lost,
                (_, StatusCode.Unknown) when !hasMirrors => MissResult.Lost,
                _ => MissResult.Unknown,
            };
        }
        catch (Exception exception) when (exception is RpcException or SocketException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            LogEnded(exception.Message);
            return MissResult.Unknown;
        }
    }

    /// <summary>
    /// Closes the listener at the first connection, so that the pull fails by itself: a cancelled one can leave a lease behind.
    /// </summary>
    private static async Task<bool> AcceptAsync(TcpListener registry, Task pull)
    {
        using var ended = new CancellationTokenSource();
        Task<Socket> accept = registry.AcceptSocketAsync(ended.Token).AsTask();
        await Task.WhenAny(accept, pull);
        await ended.CancelAsync();
        try
        {
            (await accept).Dispose();
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        finally
        {
            registry.Stop();
        }
    }

    private async Task<StatusCode> PullAsync(CriClient cri, string registry, CancellationToken cancellationToken)
    {
        var reference = $"{registry}/{Repository}@{TestPull.CreateDigest()}";
        var status = await TestPull.RunAsync(cri, reference, PullCredentials.None, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        LogEnded(status.Detail);
        return status.StatusCode;
    }

    [LoggerMessage(EventId = 126, Level = LogLevel.Debug, Message = "The test pull ended: {Reason}")]
    private partial void LogEnded(string reason);
}
