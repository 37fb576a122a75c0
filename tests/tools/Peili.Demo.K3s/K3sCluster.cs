using System.Text;
using Docker.DotNet.Models;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Networks;
using DotNet.Testcontainers.Volumes;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.LocalCluster.Images;
using Testcontainers.K3s;

namespace Peili.Demo.K3s;

/// <summary>k3s in containers: a server, agents that joined it, and upstream registries. Disposing removes all of them.</summary>
internal sealed class K3sCluster : IAsyncDisposable
{
    /// <summary>A second name of upstream, by a mirror in registries.yaml. k3s writes a hosts file for it at each start.</summary>
    internal const string MirroredRegistry = "mirrored.test";

    private const string ServerName = "node1";
    private const string Registries =
        $"""
        mirrors:
          "{MirroredRegistry}":
            endpoint:
            - "https://{K3sRegistry.Name}"

        """;

    private readonly K3sAccess _access = new();
    private readonly DockerEngine _engine;
    private readonly INetwork _network;
    private readonly IVolume _pluginVolume;
    private readonly List<K3sNode> _nodes = [];

    private K3sCluster(DockerEngine engine, K3sImages images)
    {
        (_engine, Images) = (engine, images);
        _network = new NetworkBuilder()
            .WithLogger(NullLogger.Instance).WithDockerEndpoint(engine.Endpoint).WithLabel(K3sImages.Label, K3sImages.Run).Build();
        _pluginVolume = new VolumeBuilder()
            .WithLogger(NullLogger.Instance).WithDockerEndpoint(engine.Endpoint).WithLabel(K3sImages.Label, K3sImages.Run).Build();
        Upstream = new K3sRegistry(images, _network);
    }

    internal K3sImages Images { get; }

    internal K3sRegistry Upstream { get; }

    /// <summary>The nodes; the first is the server.</summary>
    internal IReadOnlyList<K3sNode> Nodes => _nodes;

    internal DockerEngine Engine => _engine;

    internal string NetworkName => _network.Name;

    internal string PluginVolumeName => _pluginVolume.Name;

    /// <summary>Starts a cluster without Peili, and waits until all nodes are Ready.</summary>
    internal static async Task<K3sCluster> StartAsync(DockerEngine engine, int nodes, CancellationToken cancellationToken)
    {
        var cluster = new K3sCluster(engine, await K3sImages.LoadAsync(engine, cancellationToken));
        try
        {
            await cluster._network.CreateAsync(cancellationToken);
            await cluster._pluginVolume.CreateAsync(cancellationToken);
            await Task.WhenAll(cluster.Upstream.Containers.Select(registry => registry.StartAsync(cancellationToken)));
            await cluster.StartServerAsync(cancellationToken);
            await cluster.ProvidePluginAsync(cancellationToken);
            await Task.WhenAll(Enumerable.Range(2, nodes - 1)
                .Select(number => cluster.JoinAsync($"node{number}", K3sNode.DefaultDataDirectory, cancellationToken)));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a k3s agent, and waits until its Node is Ready.</summary>
    internal async Task<K3sNode> JoinAsync(string name, string dataDirectory, CancellationToken cancellationToken)
    {
        var builder = AsNode(new ContainerBuilder(Images.NodeImage), name)
            .WithPrivileged(true).WithTmpfsMount("/run").WithTmpfsMount("/var/run")
            .WithEnvironment("K3S_URL", $"https://{ServerName}:{K3sBuilder.KubeSecurePort}")
            .WithCommand("agent");
        if (dataDirectory != K3sNode.DefaultDataDirectory)
        {
            // A volume, because containerd cannot keep snapshots on the container's overlay.
            builder = builder.WithCommand($"--data-dir={dataDirectory}").WithCreateParameterModifier(
                parameters => parameters.HostConfig!.Mounts!.Add(new Mount { Type = "volume", Target = dataDirectory }));
        }

        var node = new K3sNode(name, builder.Build(), dataDirectory);
        await StartNodeAsync(node, cancellationToken);
        return node;
    }

    /// <summary>Removes a k3s agent and its Node.</summary>
    internal async Task RemoveAsync(K3sNode node, CancellationToken cancellationToken)
    {
        await node.Container.DisposeAsync();
        _nodes.Remove(node);
        await KubectlAsync($"delete node {node.Name}", cancellationToken);
        await KubectlAsync($"delete pods --all-namespaces --field-selector=spec.nodeName={node.Name} --force", cancellationToken);
    }

    /// <summary>Runs kubectl on the server, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">It failed; the message has its output.</exception>
    internal Task<string> KubectlAsync(string arguments, CancellationToken cancellationToken) =>
        _nodes[0].RunAsync(cancellationToken, ["kubectl", .. arguments.Split(' ')]);

    /// <summary>Builds an image and pushes it to a registry. Returns its reference without the registry. No node keeps it.</summary>
    internal async Task<string> PublishAsync(ImageRecipe recipe, string registry, string repository, CancellationToken cancellationToken)
    {
        var (server, reference) = (_nodes[0], $"{registry}/{repository}:1.0");
        var folder = Directory.CreateTempSubdirectory("peili-demo-");
        try
        {
            var image = await ImageBuilder.BuildAsync(recipe, folder.FullName, cancellationToken);
            var archive = Path.Combine(folder.FullName, "image.tar");
            await image.WriteOciArchiveAsync(archive, reference, cancellationToken);
            await _engine.CopyAsync(archive, server.Container.Id, "/", cancellationToken);
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        // In a namespace of containerd that the agent does not serve. The public registry never asks for the login.
        await server.RunAsync(
            cancellationToken,
            "sh",
            "-c",
            $"""
            set -e
            ctr --namespace=publish images import --no-unpack /image.tar
            ctr --namespace=publish images push --user={K3sRegistry.User}:{K3sRegistry.Password} {reference}
            ctr --namespace=publish images remove --sync {reference}
            rm /image.tar
            """);
        return $"{repository}:1.0";
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.Container).Concat(Upstream.Containers).Select(one => one.DisposeAsync().AsTask()));
        await _pluginVolume.DisposeAsync();
        await _network.DisposeAsync();
        await Images.DisposeAsync();
    }

    private async Task StartServerAsync(CancellationToken cancellationToken)
    {
        var server = AsNode(new K3sBuilder(Images.NodeImage), ServerName)
            .WithCommand("--disable=local-storage,metrics-server,servicelb").WithVolumeMount(_pluginVolume, K3sPlugin.Folder).Build();
        await StartNodeAsync(new K3sNode(ServerName, server, K3sNode.DefaultDataDirectory), cancellationToken);
    }

    private async Task StartNodeAsync(K3sNode node, CancellationToken cancellationToken)
    {
        _nodes.Add(node);
        await node.StartAsync(cancellationToken);
        await ClusterState.UntilAsync(
            $"{node.Name} is Ready",
            () => KubectlAsync($"get node {node.Name} -o jsonpath={{.status.conditions[?(@.type==\"Ready\")].status}}", cancellationToken),
            status => status == "True",
            cancellationToken);
    }

    private TBuilder AsNode<TBuilder, TContainer, TConfiguration>(
        ContainerBuilder<TBuilder, TContainer, TConfiguration> builder, string name)
        where TBuilder : ContainerBuilder<TBuilder, TContainer, TConfiguration>
        where TContainer : IContainer
        where TConfiguration : IContainerConfiguration =>
        _access.Restrict(Images.Prepare(builder, _network, name))
            .WithResourceMapping(Encoding.UTF8.GetBytes(Registries), FilePath.Of("/etc/rancher/k3s/registries.yaml"))
            .WithResourceMapping(Encoding.UTF8.GetBytes(Upstream.Authority), FilePath.Of("/etc/ssl/certs/upstream.crt"))
            .WithExtraHost(K3sRegistry.Host, Upstream.Container.IpAddress) // the cluster's DNS does not resolve Docker's names
            .WithExtraHost(K3sRegistry.PrivateHost, Upstream.PrivateContainer.IpAddress)
            .WithCreateParameterModifier(UseOwnCgroups)
            .WithCreateParameterModifier(_engine.Adapt);

    /// <summary>Removes the host's cgroups, which K3sBuilder adds. k3s documents a plain privileged container.</summary>
    private static void UseOwnCgroups(CreateContainerParameters parameters)
    {
        var host = parameters.HostConfig!;
        host.CgroupnsMode = "";
        host.Mounts = [.. host.Mounts!.Where(mount => mount.Target != "/sys/fs/cgroup")];
    }
}
