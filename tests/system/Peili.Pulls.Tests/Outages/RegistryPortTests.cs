using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>containerd reaches the agent over TLS, and the certificate never stops a pull.</summary>
public sealed class RegistryPortTests(OutageCluster nodes) : OutageTest(nodes)
{
    private const string Private = $"{FakeRegistry.PrivatePrefix}app";

    [Fact]
    public Task Record_of_a_nodes_traffic_has_no_password_and_no_request() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = await Nodes.PushHeldAsync(registry, Private, node);
        using var packets = node.Machine.OpenPacketSocket();
        using var pulled = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        var recording = RecordAsync(packets, pulled.Token);

        await ShouldPullAsync(node, registry, image, FakeRegistry.Owner);

        await pulled.CancelAsync();
        var record = await recording;
        var secret = await File.ReadAllTextAsync(Path.Combine(node.Agent.StatePath, "registry.secret"), Cancelled);
        string[] hidden = [$"password={FakeRegistry.Owner.Password}", secret.Trim(), "/blobs/sha256:"];
        record.ShouldNotBeEmpty();
        hidden.Where(text => record.Contains(text, StringComparison.Ordinal)).ShouldBeEmpty();
    });

    [Fact]
    public Task Listener_on_the_port_of_a_killed_agent_gets_no_request() => OnEachNewNodeAsync(async node =>
    {
        await node.Agent.KillAsync();

        // Another node's agent has a certificate for the same address.
        using var foreign = X509Certificate2.CreateFromPemFile(Path.Combine(Nodes.Holders[0].Agent.StatePath, "registry.pem"));
        foreach (var useTls in new Action<HttpsConnectionAdapterOptions>?[] { null, https => https.ServerCertificate = foreign })
        {
            var port = AgentProcess.RegistryEndpoint.Port;
            await using var listener = await RecordingMirror.StartAsync(node.Machine, port, await Nodes.BuildAsync(), useTls, Cancelled);

            await ShouldPullFromRegistryAsync(node);

            listener.Requests.ShouldBeEmpty();
        }
    });

    [Fact]
    public Task Pulls_go_on_and_the_next_agent_mirrors_whichever_files_a_crash_has_cost() => OnEachNewNodeAsync(async node =>
    {
        var (state, hosts) = (node.Agent.StatePath, node.Containerd.HostsDirectory);
        Action[] losses =
        [
            () => Directory.Delete(state, recursive: true),
            () => EmptyFiles(state),
            () => EmptyFiles(state, hosts),

            // k3s deletes certs.d when it starts.
            () => Directory.Delete(hosts, recursive: true),
        ];
        foreach (var lose in losses)
        {
            await node.Agent.KillAsync();
            lose();
            await ShouldPullFromRegistryAsync(node);

            await node.Agent.StartAsync(null, Cancelled);
            await ShouldPullFromPeerAsync(node);
        }
    });

    [Fact]
    public Task Last_release_mirrors_after_a_rollback_and_this_one_after_the_upgrade()
    {
        Assert.SkipWhen(PreviousRelease.WhyNoAgent is not null, PreviousRelease.WhyNoAgent ?? "");
        return OnEachNewNodeAsync(async node =>
        {
            var current = node.Agent.Options;
            foreach (var options in new[] { current with { Program = PreviousRelease.Agent }, current })
            {
                await node.Agent.KillAsync();
                await node.Agent.StartAsync(options, Cancelled);

                await ShouldPullFromPeerAsync(node);
            }
        });
    }

    /// <summary>Only containerd finds these registries, so its probes decide. They must trust the agent and the registry.</summary>
    [Theory]
    [InlineData("ca = \"{ca}\"", false)]
    [InlineData("ca = \"{ca}\"\nclient = \"{client}\"", true)]
    [InlineData("skip_verify = true", false)]
    public Task Registry_with_TLS_settings_decides_while_it_is_up_and_the_nodes_in_its_outage(string settings, bool needsClient) =>
        OnEachReleaseAsync(async node =>
        {
            var behavior = new Behavior { Transport = Transport.OwnCa, Route = Route.NoClusterDns, NeedsClientCertificate = needsClient };
            var registry = Nodes.Internet.Add(behavior);
            var keys = settings.Replace("{ca}", Nodes.Internet.OwnCaFile, StringComparison.Ordinal)
                .Replace("{client}", Nodes.Internet.ClientCertificateFile, StringComparison.Ordinal);
            var hosts = $"server = \"{registry.Url}\"\n{keys}\n[host]\n";
            await Task.WhenAll(new[] { node, Nodes.Holders[0] }.Select(each => OutageCluster.WriteHostsAsync(each, registry, hosts)));
            var outdated = await Nodes.PushHeldAsync(registry, "team/moved", node);
            var held = await Nodes.PushHeldAsync(registry, "team/held", node);

            await ShouldPullAsync(node, registry, registry.Push(outdated.Repository, await Nodes.BuildAsync()));
            await ShouldPullInOutageAsync(node, registry, held);

            OutageCluster.RemoveHosts(node, registry);
            OutageCluster.RemoveHosts(Nodes.Holders[0], registry);
        });

    private static async Task<string> RecordAsync(Socket packets, CancellationToken cancellationToken)
    {
        var record = new StringBuilder();
        var packet = new byte[ushort.MaxValue];
        try
        {
            while (true)
            {
                var length = await packets.ReceiveAsync(packet, cancellationToken);
                record.Append(Encoding.Latin1.GetString(packet, 0, length));
            }
        }
        catch (OperationCanceledException)
        {
            return record.ToString();
        }
    }

    /// <summary>What a loss of power leaves on a disk that ignores flushes.</summary>
    private static void EmptyFiles(params string[] directories)
    {
        foreach (var file in directories.SelectMany(directory => Directory.GetFiles(directory, "*", SearchOption.AllDirectories)))
        {
            File.WriteAllBytes(file, []);
        }
    }

    private static async Task ShouldPullInOutageAsync(ClusterNode node, FakeRegistry registry, PushedImage image)
    {
        registry.Fault = new Fault(Step.Registry, Failure.Status503);
        await ShouldPullAsync(node, registry, image);
        registry.Fault = null;
    }

    private async Task ShouldPullFromRegistryAsync(ClusterNode node)
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        await ShouldPullAsync(node, registry, registry.Push(Private, await Nodes.BuildAsync()), FakeRegistry.Owner);
    }

    private async Task ShouldPullFromPeerAsync(ClusterNode node)
    {
        var registry = Nodes.Internet.Add(new Behavior());
        var image = await Nodes.PushHeldAsync(registry, "team/app", node);
        await ShouldPullInOutageAsync(node, registry, image);
    }

    /// <summary>Runs a test that harms its node. One release follows the other, because a node joins only when all agents run.</summary>
    private async Task OnEachNewNodeAsync(Func<ClusterNode, Task> test)
    {
        await Nodes.PrepareAsync();
        foreach (var release in OutageCluster.Releases)
        {
            var node = await Nodes.AddHolderAsync(release);
            try
            {
                await test(node);
            }
            finally
            {
                await node.Agent.StopAsync(Cancelled);
            }
        }
    }
}
