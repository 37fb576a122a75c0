using Peili.NodeAgent.Bootstrap;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Control;
using Peili.NodeAgent.Grants;
using Peili.NodeAgent.Loading;
using Peili.NodeAgent.Membership;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Operations;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Registry;
using Peili.NodeAgent.Resolving;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Hosting;

/// <summary>Hands each request to the endpoint of the listener it came in by.</summary>
internal sealed partial class RequestDispatcher(
    RegistryEndpoint registry, BulkEndpoint bulk, ControlEndpoint control, OwnCopies copies, OperationsEndpoint operations,
    MetricsEndpoint metrics,
    GrantExchange grants, CredentialChallenge challenge, LoadEndpoint loading, PeerEndpoint peers,
    MissProbe miss, ContainerdProbe probes, ILogger<RequestDispatcher> logger, BootstrapEndpoint? bootstrap = null)
{
    public async Task HandleAsync(HttpContext http)
    {
        try
        {
            await (Listeners.Of(http) switch
            {
                Listener.Operations when LoadEndpoint.Has(http.Request.Path) => loading.HandleAsync(http),
                Listener.Operations => operations.HandleAsync(http),
                Listener.Bootstrap => bootstrap!.HandleAsync(http),
                Listener.Metrics => metrics.HandleAsync(http),
                Listener.Peer when http.Request.Path == BulkEndpoint.Path => bulk.HandleAsync(http),
                Listener.Peer when http.Request.Path.StartsWithSegments(OwnCopies.Path, StringComparison.Ordinal, out var digest) => copies.HandleAsync(http, digest.Value ?? string.Empty),
                Listener.Peer when http.Request.Path == GrantExchange.Path => grants.HandleAsync(http),
                Listener.Peer when ControlEndpoint.Has(http.Request.Path) => control.HandleAsync(http),
                Listener.Registry when http.Request.Path == CredentialChallenge.Path => challenge.IssueAsync(http),
                Listener.Registry when MissProbe.Has(http.Request.Path) => miss.HandleAsync(http),
                Listener.Registry when ContainerdProbe.Owns(http.Request) => probes.HandleAsync(http),
                Listener.Registry when http.Request.Path.StartsWithSegments(HostsTarget.ReferralPath, StringComparison.Ordinal) =>
                    PassAsync(http),
                Listener.Peer => peers.HandleAsync(http),
                _ => registry.HandleAsync(http),
            });
        }
        catch (Exception exception) when (!http.RequestAborted.IsCancellationRequested)
        {
            // Kestrel answers 500, which sends containerd to its next host; its own log line is filtered out with the everyday ones.
            LogUnexpected(exception, http.Request.Method, RegistryError.Quote(http.Request.Path.Value));
            throw;
        }
    }

    /// <summary>Sends containerd from the first host of an old hosts file on to the second, which is the agent itself.</summary>
    private static Task PassAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status404NotFound;
        http.Response.ContentLength = 0;
        return Task.CompletedTask;
    }

    [LoggerMessage(EventId = 130, Level = LogLevel.Error, Message = "{Method} {Path} failed unexpectedly")]
    private partial void LogUnexpected(Exception exception, string method, string path);
}
