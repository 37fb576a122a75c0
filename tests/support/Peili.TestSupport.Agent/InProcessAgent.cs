using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Peili.NodeAgent.Common.Protocol;
using Peili.TestSupport.Files;
using Xunit;

namespace Peili.TestSupport.Agent;

/// <summary>An agent in the test's process, with a temporary state folder that outlives its jobs.</summary>
internal sealed class InProcessAgent : IAsyncDisposable
{
    private readonly TestDirectory _state = new();
    private readonly List<BackgroundService> _jobs = [];
    private readonly WebApplication _host;

    /// <summary>The agent prints <c>ready</c>, which would mix with the test runner's output. The runner has its writer already.</summary>
    static InProcessAgent() => Console.SetOut(TextWriter.Null);

    /// <param name="build">Builds the agent for the given state path.</param>
    public InProcessAgent(Func<string, WebApplication> build)
    {
        try
        {
            _host = build(_state.Path);
        }
        catch
        {
            _state.Dispose();
            throw;
        }
    }

    public string StatePath => _state.Path;

    public IServiceProvider Services => _host.Services;

    public Task StartAsync()
    {
        _jobs.AddRange(Services.GetServices<IHostedService>().OfType<BackgroundService>());
        return _host.StartAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Stops the agent as SIGTERM does.</summary>
    public Task StopAsync() => _host.StopAsync(CancellationToken.None);

    /// <summary>Returns the address that a listener has bound.</summary>
    public IPEndPoint EndPointOf(Listener listener)
    {
        var addresses = Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses;
        var address = new Uri(addresses.ElementAt((int)listener));
        return new IPEndPoint(IPAddress.Parse(address.Host), address.Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();

        // Disposing only cancels the jobs, and some save their state as they end.
        await Eventually.IsTrueAsync(() => _jobs.All(job => job.ExecuteTask?.IsCompleted != false), "every job ends");
        _state.Dispose();
    }
}
