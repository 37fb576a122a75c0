using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Hosting;

/// <summary>Passes each request to a <see cref="Route"/> of the listener that received it.</summary>
internal sealed partial class RequestDispatcher(IEnumerable<Route> routes, ILogger<RequestDispatcher> logger)
{
    /// <summary>In the order of their registration, with the default routes last.</summary>
    private readonly Route[] _routes = [.. routes.OrderBy(route => route.Matches is null)];

    public async Task HandleAsync(HttpContext http)
    {
        try
        {
            await FindRoute(Listeners.Of(http), http.Request).HandleAsync(http);
        }
        catch (Exception exception) when (!http.RequestAborted.IsCancellationRequested)
        {
            // Kestrel answers 500, which sends containerd to its next host; its own log line is filtered out with the everyday ones.
            LogUnexpected(exception, http.Request.Method, RegistryError.Quote(http.Request.Path.Value));
            throw;
        }
    }

    private Route FindRoute(Listener listener, HttpRequest request)
    {
        foreach (var route in _routes)
        {
            if (route.Listener == listener && (route.Matches is null || route.Matches(request)))
            {
                return route;
            }
        }

        throw new InvalidOperationException($"The listener {listener} has no default route.");
    }

    [LoggerMessage(EventId = 130, Level = LogLevel.Error, Message = "{Method} {Path} failed unexpectedly")]
    private partial void LogUnexpected(Exception exception, string method, string path);
}
