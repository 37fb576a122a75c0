using Microsoft.Extensions.Logging.Abstractions;
using Peili.Containerd;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>The <see cref="RegistryHealth"/> of an agent whose containerd has no CRI, so that the agent's own requests decide.</summary>
internal sealed class HealthWithoutCri : IDisposable
{
    private readonly ContainerdClient _containerd;
    private readonly ContainerdProbe _probe;
    private readonly FailedLogins _logins;

    public HealthWithoutCri(TimeProvider time, string? hostsDirectory = null, ContainerdProxy? proxy = null)
    {
        var options = TestOptions.Default with { HostsDirectory = hostsDirectory, ContainerdNamespace = "default" };
        var routes = new UpstreamRoutes(options);
        _containerd = new ContainerdClient(options.ContainerdSocket, options.ContainerdNamespace, time);
        _probe = new ContainerdProbe(options, new RegistryAccess(null), _containerd, _ => null, NullLogger<ContainerdProbe>.Instance);
        Known = new KnownRegistries(routes);
        _logins = new FailedLogins(time);
        var hosts = new HostSequence(routes, new HostProbe(options, _probe, new RegistryClient(proxy), time), time);
        Health = new RegistryHealth(Known, hosts, _logins, time, NullLogger<RegistryHealth>.Instance);
    }

    public KnownRegistries Known { get; }

    public RegistryHealth Health { get; }

    public void Dispose()
    {
        Health.Dispose();
        _logins.Dispose();
        _probe.Dispose();
        _containerd.Dispose();
    }
}
