using System.Net;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Machines;

/// <summary>A cluster on Debian machines. Their network has no route out, and the site's registry serves as registry.k8s.io.</summary>
/// <param name="site">The surroundings.</param>
/// <param name="releases">The containerd of each node.</param>
internal abstract class MachineCluster(Site site, params ContainerdRelease[] releases) : IWalkCluster
{
    private const int FirstAddress = 11;

    private readonly List<DebianMachine> _machines = [];
    private TlsFront? _front;
    private PortForward? _apiServer;

    public abstract string Flavor { get; }

    public abstract bool NeedsRemedy { get; }

    public IReadOnlyList<string> Nodes => [.. _machines.Select(machine => machine.Machine.Name)];

    public string HostsFolder => "/etc/containerd/certs.d";

    public string Registry => SystemImages.Registry;

    protected IReadOnlyList<DebianMachine> Machines => _machines;

    /// <summary>The machine of the registry, which is also the nodes' gateway and name server. It serves neither role.</summary>
    protected Machine Gateway => site.Cluster.Upstream.Machine;

    /// <summary>The Kubernetes version, such as v1.34.3.</summary>
    protected string Version { get; private set; } = "";

    protected abstract int ApiServerPort { get; }

    public async Task<string> StartAsync()
    {
        _front = new TlsFront(site, Gateway.Listen(new IPEndPoint(Gateway.Address, 443)), Registry);
        Version = await new SystemImages(site).PublishAsync(releases);
        for (var index = 0; index < releases.Length; index++)
        {
            var machine = await site.Cluster.StartMachineAsync($"node{index + 1}", FirstAddress + index, Site.Cancellation);
            _machines.Add(new DebianMachine(site, machine));

            // No request to a link-local address, such as a cloud's metadata service, leaves the machine.
            string[] routes = [$"route add default via {Gateway.Address}", "route add unreachable 169.254.0.0/16"];
            await machine.ConfigureNetworkAsync(routes, Site.Cancellation);
        }

        await Task.WhenAll(_machines.Zip(releases, (machine, release) => machine.ProvisionAsync(release)));
        var kubeConfig = await SetUpAsync();
        _apiServer = new PortForward(Gateway, new IPEndPoint(_machines[0].Machine.Address, ApiServerPort));
        return KubeConfig.WithServer(kubeConfig, _apiServer.EndPoint.ToString());
    }

    public Task<CommandResult> RunAsync(string node, string script) => Find(node).RunAsync(script);

    public virtual async Task RebootAsync(string node)
    {
        await Find(node).ShutDownAsync();
        await Find(node).BootAsync();
    }

    public Task<string> ReadLogsAsync(string node) => Find(node).ReadLogsAsync();

    public async ValueTask DisposeAsync()
    {
        await (_apiServer?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_front?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_machines.Select(machine => machine.DisposeAsync().AsTask()));
    }

    /// <summary>Boots the provisioned machines, and runs the installer. Returns the kubeconfig that it has written.</summary>
    protected abstract Task<string> SetUpAsync();

    private DebianMachine Find(string node) => _machines.Single(machine => machine.Machine.Name == node);
}
