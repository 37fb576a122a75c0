using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Bootstrap.RealNodes;

/// <summary>Nodes with an empty containerd that join with the output of <c>kubectl peili bootstrap</c> as their user data.</summary>
public sealed class NewNodeTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_new_node_starts_from_its_peers_or_else_from_the_registry()
    {
        var discarding = new KubernetesNodeOptions { Settings = new ContainerdSettings { DiscardUnpackedLayers = true } };
        await using var cluster = await RealCluster.StartAsync(discarding, nodes: 1);
        var (first, upstream) = (cluster.Nodes[0], cluster.Machines.Upstream);
        var setup = await BootstrapSetup.PublishAsync(cluster.Kubernetes, Cancellation);
        var recipe = new ImageRecipe
        {
            Seed = 2,
            Layers = [new LayerRecipe(100_000)],
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "sleep", "infinity"],
        };
        var app = await cluster.Machines.PublishAsync(recipe, "team/app", "v1", Cancellation);

        var agentByTag = $"{setup.AgentImage.Split('@')[0]}:1";
        await DiscardLayersAsync(cluster, agentByTag);
        await cluster.InstallAsync();
        await cluster.KubectlAsync("scale", "-n", "peili-system", "deployment/peili-operator", "--replicas=1");
        var refused = await BootstrapSetup.PrintUserDataAsync(cluster.Kubernetes, Cancellation);
        (refused.ExitCode, refused.Output).ShouldBe((1, ""));
        refused.Error.ShouldContain("spec.bootstrap.address");

        var withoutDigests = new JsonObject
        {
            ["agent"] = new JsonObject { ["image"] = agentByTag },
            ["bootstrap"] = new JsonObject { ["address"] = $"{first.Machine.Address}" },
        };
        var fromPeers = await ConfigureAsync(cluster, withoutDigests);
        await cluster.PullAsync(0, app.ByTag);
        var coverage = await cluster.PluginAsync("coverage", "-n", "peili-system", "-o", "json");
        ((string?)JsonNode.Parse(coverage.Output)!["newNodes"]![0]!["verdict"]).ShouldBe("OneCopy", coverage.Output);

        await upstream.StopAsync();
        await JoinAsync(cluster, app, new KubernetesNodeOptions { UserData = fromPeers }, "upstream is off");

        // No agent runs on the control plane.
        await upstream.StartAsync(Cancellation);
        var fromRegistry = await ConfigureAsync(cluster, setup.SpecFor($"{cluster.Kubernetes.ControlPlaneMachine.Address}"));
        await ShouldServeNothingElseAsync(cluster, setup, app);
        var options = new KubernetesNodeOptions { UserData = fromRegistry, Containerd = ContainerdRelease.V1_6 };
        var last = await JoinAsync(cluster, app, options, "no peer is reachable");
        var targets = (await upstream.ReadRequestsAsync(Cancellation)).Where(request => request.Client.Equals(last.Machine.Address))
            .Select(request => request.Target).ToArray();
        targets.ShouldContain(target => target.StartsWith("/v2/pause/blobs/", StringComparison.Ordinal));
        targets.ShouldContain(target => target.StartsWith("/v2/peili/agent/blobs/", StringComparison.Ordinal));
    }

    /// <summary>As on EKS: the node pulls the agent's image, and containerd discards its layers before any agent runs.</summary>
    private static async Task DiscardLayersAsync(RealCluster cluster, string agent)
    {
        var names = await CtrAsync("images", "list", "--quiet");
        var imported = names.First(name => name.Contains("/peili-agent:", StringComparison.Ordinal));
        await cluster.Nodes[0].Containerd.RemoveImageAsync(imported, Cancellation);
        await cluster.PullAsync(0, agent);
        await RealCluster.IsTrueAsync(
            async () => (await CtrAsync("images", "check", $"name=={agent}"))
                .Any(line => line.Contains("incomplete", StringComparison.Ordinal)),
            "containerd discards the layers");

        async Task<string[]> CtrAsync(params string[] arguments) =>
            (await cluster.Nodes[0].Containerd.RunCtrAsync(arguments, Cancellation)).OutputOrThrow("ctr").Split('\n');
    }

    /// <summary>Applies the spec, waits until agents serve its images, and returns the user data.</summary>
    private static async Task<string> ConfigureAsync(RealCluster cluster, JsonObject spec)
    {
        await cluster.ApplyMirrorAsync("default", spec);
        await RealCluster.IsTrueAsync(
            async () => JsonNode.Parse(await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "json")) is { } mirror
                && (long?)mirror["status"]?["observedGeneration"] == (long)mirror["metadata"]!["generation"]!
                && (bool?)mirror["status"]!["bootstrap"]?["complete"] == true,
            "an agent has all layers of both images");
        await cluster.KubectlAsync("rollout", "status", "-n", "peili-system", "daemonset", "--timeout=300s");
        await cluster.WaitUntilReadyAsync();
        return (await BootstrapSetup.PrintUserDataAsync(cluster.Kubernetes, Cancellation)).OutputOrThrow("kubectl peili bootstrap");
    }

    private static async Task ShouldServeNothingElseAsync(RealCluster cluster, BootstrapSetup setup, PushedImage app)
    {
        using var client = cluster.Kubernetes.ControlPlaneMachine.CreateHttpClient();
        client.BaseAddress = new Uri($"http://{cluster.Nodes[0].Machine.Address}:29954/v2/");
        (await GetAsync($"pause/manifests/{setup.SandboxImage.Split('@')[1]}")).ShouldBe(HttpStatusCode.OK);
        foreach (var name in new[] { "pause", "peili/agent", "team/app" })
        {
            var (manifest, layer) = (app.Image.Root.Digest, app.Image.Layers.MinBy(blob => blob.Size)!.Digest);
            foreach (var path in new[] { "manifests/1", "manifests/v1", $"manifests/{manifest}", $"blobs/{layer}" })
            {
                (await GetAsync($"{name}/{path}")).ShouldBe(HttpStatusCode.NotFound, $"{name}/{path}");
            }
        }

        async Task<HttpStatusCode> GetAsync(string path)
        {
            using var answer = await client.GetAsync(new Uri($"./{path}?ns={UpstreamRegistry.Host}", UriKind.Relative), Cancellation);
            return answer.StatusCode;
        }
    }

    /// <summary>Adds a node, and waits until a user's pod runs on it.</summary>
    private static async Task<KubernetesNode> JoinAsync(RealCluster cluster, PushedImage app, KubernetesNodeOptions options, string when)
    {
        var name = $"app-{cluster.Nodes.Count}";
        var spec = new JsonObject { ["spec"] = new JsonObject { ["nodeSelector"] = new JsonObject { ["new"] = name } } };
        await cluster.KubectlAsync("run", name, $"--image={app.ByTag}", $"--overrides={spec.ToJsonString()}");
        var start = Stopwatch.GetTimestamp();
        var node = await cluster.Kubernetes.AddNodeAsync(
            options with { Labels = new Dictionary<string, string> { ["new"] = name }, Taints = ["peili.dev/agent-not-ready=:NoSchedule"] },
            Cancellation);
        var ready = await cluster.Kubernetes.KubectlAsync(["wait", "--for=condition=Ready", $"pod/{name}", "--timeout=280s"], Cancellation);
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        ready.ExitCode.ShouldBe(0, ready.ExitCode == 0 ? "" : $"{when}\n{await cluster.DescribeAsync()}\n{node.Containerd.Log}");
        TestContext.Current.SendDiagnosticMessage(
            $"{when}, containerd {node.Containerd.Version}: a user's pod ran {seconds:0.0} s after the new machine started");

        var file = Path.Combine(node.Containerd.HostsDirectory, UpstreamRegistry.Host, "hosts.toml");
        var hosts = await File.ReadAllTextAsync(file, Cancellation);
        hosts.ShouldContain("127.0.0.1:29950");
        hosts.ShouldNotContain(":29954");
        return node;
    }
}
