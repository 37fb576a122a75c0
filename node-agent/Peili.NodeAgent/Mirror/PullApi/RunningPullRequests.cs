using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Tells whether containerd is in a pull. It does not say so itself, but its requests follow each other. Thread-safe.</summary>
internal sealed class RunningPullRequests(RegistryEndpoint endpoint, OwnDelay delay, TimeProvider time)
{
    /// <summary>On a busy node, new pulls may never cease.</summary>
    private static readonly TimeSpan s_maxResolveWait = TimeSpan.FromSeconds(10);

    private readonly RequestActivity _all = new(time);
    private readonly RequestActivity _resolves = new(time);

    /// <summary>Has the <see cref="RegistryEndpoint"/> answer a request, and counts it if it is from containerd.</summary>
    public Task HandleAsync(HttpContext http) => RegistryAccess.IsContainerd(http.Request) ? CountAsync(http) : endpoint.HandleAsync(http);

    /// <summary>Returns when all pulls have resolved their names, and have begun to fetch.</summary>
    public Task WaitUntilResolvedAsync(CancellationToken cancellationToken) =>
        _resolves.WaitUntilIdleAsync(s_maxResolveWait, cancellationToken);

    public Task WaitUntilIdleAsync(CancellationToken cancellationToken) => _all.WaitUntilIdleAsync(TimeSpan.MaxValue, cancellationToken);

    private async Task CountAsync(HttpContext http)
    {
        var resolves = HttpMethods.IsHead(http.Request.Method) ? _resolves : null;
        using var watch = delay.BeginWatch();
        _all.Begin();
        resolves?.Begin();
        try
        {
            await endpoint.HandleAsync(http);
        }
        finally
        {
            resolves?.End();
            _all.End();
        }
    }
}
