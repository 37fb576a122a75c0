using System.Net;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Features.Bootstrap;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;

namespace Peili.Kubectl.Tests.Features.Bootstrap.RealNodes;

/// <summary>The script for new nodes on each release of containerd, with pulls by CRI.</summary>
public sealed class BootstrapContainerdTests
{
    private static readonly ContainerdRelease[] s_releases = [ContainerdRelease.V1_6, ContainerdRelease.V1_7, ContainerdRelease.V2_1];

    private static readonly IPEndPoint s_newRegistry = new(IPAddress.Loopback, 5443);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_release_pulls_from_the_address_or_else_from_the_registry()
    {
        Assert.SkipWhen(LocalCluster.Cluster.WhyNot(s_releases) is not null, LocalCluster.Cluster.WhyNot(s_releases) ?? "");
        await using var cluster = await LocalCluster.Cluster.StartAsync(new ClusterOptions { Nodes = 1 }, Cancellation);
        var peer = cluster.Nodes[0];
        var agent = await cluster.PublishAsync(ImageRecipe.OneLayer(seed: 1, 300_000).WithIndex(), "peili/agent", "1", Cancellation);
        var pause = await cluster.PublishAsync(ImageRecipe.OneLayer(seed: 2, 1000), "pause", "1", Cancellation);
        var other = await cluster.PublishAsync(ImageRecipe.OneLayer(seed: 3, 1000), "peili/agent", "other", Cancellation);
        var early = await cluster.PublishAsync(ImageRecipe.OneLayer(seed: 4, 1000), "peili/agent", "early", Cancellation);
        await PullAsync(peer, agent.ByTag, pause.ByTag, other.ByTag);

        // The script creates the folder of this registry, and edits that of the other.
        var sandbox = pause with { Registry = $"{s_newRegistry}" };
        var nodes = await Task.WhenAll(s_releases.Select(release => AddNodeAsync(cluster, release, peer.Machine.Address, agent, sandbox)));

        // No agent listens yet.
        foreach (var node in nodes)
        {
            await PullAsync(node, early.ByDigest);
        }

        string[] arguments = [$"--bootstrap-image={agent.ByDigest}", $"--bootstrap-image={sandbox.ByDigest}"];
        await peer.Agent.StartAsync(new AgentOptions { Seeds = [], ExtraArguments = arguments }, Cancellation);
        await cluster.Upstream.StopAsync();
        foreach (var node in nodes)
        {
            (await node.Containerd.PullAsync(agent.ByTag, cancellationToken: Cancellation)).Succeeded.ShouldBeFalse("by tag");
            (await node.Containerd.PullAsync(other.ByDigest, cancellationToken: Cancellation)).Succeeded.ShouldBeFalse("another image");
            await PullAsync(node, agent.ByDigest, sandbox.ByDigest);
            await ShouldFallBackAsync(node, $"{s_newRegistry}/pause@{other.Image.Root.Digest}");
            node.Containerd.Log.ToString().ShouldNotContain("hosts.toml");
        }
    }

    private static async Task<ClusterNode> AddNodeAsync(
        LocalCluster.Cluster cluster, ContainerdRelease release, IPAddress address, PushedImage agent, PushedImage sandbox)
    {
        // The list is the default from containerd 2.2 on.
        var settings = new ContainerdSettings { ConfigPathIsList = release == ContainerdRelease.V2_1 };
        var node = await cluster.AddNodeAsync(new NodeOptions { Containerd = release, Settings = settings }, Cancellation);
        var containerd = node.Containerd;
        var program = ContainerdInstallation.Find(release).Program;

        // The configuration that the release prints has every table, and no config_path.
        var defaults = Path.Combine(node.Directory, "default.toml");
        await File.WriteAllTextAsync(defaults, await RunAsync(program, "config", "default"), Cancellation);
        var own = (containerd.ConfigurationFile, containerd.HostsDirectory);
        foreach (var (config, hosts) in new[] { (defaults, $"{node.Directory}/unused"), own })
        {
            var spec = new RegistryMirrorSpec
            {
                Bootstrap = new BootstrapSpec { Address = $"{address}", SandboxImage = sandbox.ByDigest },
                Containerd = new ContainerdSpec { ConfigPath = config, HostsPath = hosts },
            };
            var script = BootstrapScript.Render(FlavorCatalog.BuiltIn.Get("kubeadm"), spec, agent.ByDigest);

            // A fake systemctl, so that the script never reaches the systemd of this machine.
            var output = await RunAsync(
                "env", $"PATH={Path.GetDirectoryName(program)}:/usr/bin:/bin", "sh", "-c", $"systemctl() {{ echo \"$*\"; }}\n{script}");
            output.ShouldContain("restart containerd.service");
            var dump = await RunAsync(program, "--config", config, "config", "dump");
            dump.ShouldMatch($"sandbox(_image)? = .{sandbox.ByDigest}");
            dump.ShouldMatch($"config_path = .{hosts}");
            File.Exists($"{hosts}/{UpstreamRegistry.Host}/hosts.toml").ShouldBeTrue();
        }

        await containerd.RestartAsync(Signal.Terminate, Cancellation);
        return node;

        async Task<string> RunAsync(string command, params string[] arguments) =>
            (await node.Machine.RunAsync(command, arguments, Cancellation)).OutputOrThrow($"{command} with containerd {release}");
    }

    /// <summary>The registry of a file that the script created is the next host.</summary>
    private static async Task ShouldFallBackAsync(ClusterNode node, string reference)
    {
        Task<PullResult> pull;
        using (var registry = node.Machine.Listen(s_newRegistry))
        {
            var accepted = registry.AcceptAsync(Cancellation).AsTask();
            pull = node.Containerd.PullAsync(reference, cancellationToken: Cancellation);
            (await Task.WhenAny(accepted, pull)).ShouldBeSameAs(accepted, $"containerd {node.Containerd.Version} skips the registry");
            (await accepted).Dispose();
        }

        (await pull).Succeeded.ShouldBeFalse();
    }

    private static async Task PullAsync(ClusterNode node, params string[] references)
    {
        foreach (var reference in references)
        {
            var pull = await node.Containerd.PullAsync(reference, cancellationToken: Cancellation);
            pull.Succeeded.ShouldBeTrue($"containerd {node.Containerd.Version}: {pull.Error}");
        }
    }
}
