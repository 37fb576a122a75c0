using Microsoft.Extensions.DependencyInjection;
using Peili.Hosting;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.TestSupport.Agent;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>
/// The <see cref="RegistryHealth"/> of a lone agent whose containerd has no CRI, so that the agent's own requests decide.
/// </summary>
internal sealed class HealthWithoutCri : IDisposable
{
    private readonly ServiceProvider _services;

    public HealthWithoutCri(
        TimeProvider time, string? hostsDirectory = null, ContainerdProxy? proxy = null, Action<IServiceCollection>? replace = null)
    {
        var options = TestOptions.Default with { HostsDirectory = hostsDirectory };
        var services = new ServiceCollection().AddLogging().AddSingleton(options).AddSingleton(time);
        services.AddSingleton<FailureTable>();
        services.AddRegistryHealth();
        services.AddSingleton(provider => RegistryHandlers.Through(proxy, provider.GetRequiredService<NodeResolver>(), time));
        services.AddSingleton<IContainerdProbe, NoCri>();
        services.AddSingleton<RepositoryHosts>((_, _) => Task.FromResult<IReadOnlySet<string>>(new HashSet<string>()));
        replace?.Invoke(services);
        _services = services.BuildServiceProvider();
    }

    public KnownRegistries Known => _services.GetRequiredService<KnownRegistries>();

    public RegistryHealth Health => _services.GetRequiredService<RegistryHealth>();

    public FailureTable Failures => _services.GetRequiredService<FailureTable>();

    public void Dispose() => _services.Dispose();

    private sealed class NoCri : IContainerdProbe
    {
        public Task<HostAnswer?> AskAsync(HostRequest request, Action onSent, CancellationToken cancellationToken) =>
            Task.FromResult<HostAnswer?>(null);
    }
}
