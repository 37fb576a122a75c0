using System.Text.Json.Nodes;
using Peili.Demo.K3s;
using Peili.LocalCluster.Images;

namespace Peili.K3s.Tests;

/// <summary>Peili with the default RegistryMirror on k3s. Each test leaves the cluster usable for the others, in any order.</summary>
[Collection(nameof(K3sTests))]
public sealed class K3sTests(SharedK3s shared) : IClassFixture<SharedK3s>, IAsyncLifetime
{
    private const string AgentAddress = "127.0.0.1:29950";
    private const string WithdrawnAddress = "127.0.0.1:00000";
    private const string Settings = "/etc/rancher/k3s/config.yaml";

    private static int s_images;
    private K3sCluster _cluster = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private K3sNode Server => _cluster.Nodes[0];

    private K3sNode Worker => _cluster.Nodes[1];

    public async ValueTask InitializeAsync() => _cluster = await shared.GetInstalledAsync(Cancellation);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Installation_detects_k3s_and_reports_every_node_compatible()
    {
        foreach (var node in _cluster.Nodes)
        {
            var status = await WaitUntilMirroredAsync(node);

            ((string?)status["flavor"], (string?)status["verdict"]).ShouldBe(("k3s", "Compatible"));
        }
    }

    /// <summary>The rows of the stand-in's table that can be observed without Peili. On the real image this verifies the table.</summary>
    [Fact]
    public async Task Node_has_private_mounts_a_process_title_and_the_server_rule()
    {
        (await ShellAsync(Worker, "grep ' /run ' /proc/1/mountinfo")).ShouldNotContain("shared:");
        var commands = await ShellAsync(Worker, "for file in /proc/[0-9]*/cmdline; do cat $file; echo; done");
        commands.Split('\n').Select(command => command.TrimEnd('\0')).ShouldContain("containerd ");

        var image = await PublishAsync();
        var folder = $"{Path.GetDirectoryName(Worker.HostsFolder)}/rule";
        var file = $"{folder}/{K3sRegistry.Name}/hosts.toml";
        var pull = $"ctr --namespace=rule images pull --hosts-dir {folder} {image}";
        await ShellAsync(Worker, $"mkdir -p $(dirname {file}) && echo '[host.\"http://127.0.0.1:1\"]' >{file}");
        var refusal = await Should.ThrowAsync<InvalidOperationException>(() => ShellAsync(Worker, pull));
        refusal.Message.ShouldContain("127.0.0.1:1: connect: connection refused");
        await ShellAsync(Worker, $"sed -i '1i server = \"\"' {file} && {pull} && rm -r {folder}");
    }

    [Fact]
    public async Task New_image_is_pulled_from_a_registry_without_a_hosts_file()
    {
        await WaitUntilMirroredAsync(Worker);
        var hosts = await SharedK3s.ReadHostsAsync(Worker, Cancellation);
        hosts.ShouldContain("/_default/hosts.toml");
        hosts.ShouldNotContain($"/{K3sRegistry.Name}/hosts.toml");

        await _cluster.PullAsync(Worker, await PublishAsync(), Cancellation);
    }

    [Fact]
    public async Task Image_is_pulled_from_a_peer_while_upstream_is_off() => await PullFromServerAsync(Worker);

    [Fact]
    public async Task Loaded_image_is_pulled_on_every_node()
    {
        const string image = "local.peili.invalid/shop:dev";
        await Task.WhenAll(_cluster.Nodes.Select(WaitUntilMirroredAsync));

        var output = await _cluster.LoadAsync(new ImageRecipe { Seed = 1000 }, image, Cancellation);

        (await KubectlAsync("get loadedimages -o name")).ShouldNotBeEmpty(output);
        await _cluster.PullAsync(Server, image, Cancellation);
        await _cluster.PullAsync(Worker, image, Cancellation);
    }

    [Fact]
    public async Task New_image_is_pulled_while_the_agents_are_stopped()
    {
        await ScaleOperatorAsync(0); // it would start them again
        await WaitUntilNoPodAsync("app.kubernetes.io/component=operator");
        await RunAgentsOnAsync("none");
        try
        {
            await WaitUntilNoPodAsync("app.kubernetes.io/name=peili-agent"); // the guard of a loaded image stays
            var hosts = await SharedK3s.ReadHostsAsync(Worker, Cancellation);
            hosts.ShouldContain(WithdrawnAddress);
            hosts.ShouldNotContain(AgentAddress);

            await _cluster.PullAsync(Worker, await PublishAsync(), Cancellation);
        }
        finally
        {
            await RunAgentsOnAsync("linux");
            await ScaleOperatorAsync(2);
            await KubectlAsync("rollout status -n peili-system daemonset/peili-default-k3s --timeout=180s");
        }
    }

    [Fact]
    public async Task Embedded_registry_is_reported_and_mirroring_resumes_after_a_restart_without_it()
    {
        try
        {
            await RestartServerAsync($"echo 'embedded-registry: true' >{Settings}");
            var status = await WaitForStatusAsync(Server, status => FindingOf(status, "EmbeddedRegistry") is not null);
            ((string?)status["verdict"]).ShouldBe("NeedsConfiguration");
        }
        finally
        {
            await RestartServerAsync($"rm -f {Settings}");
        }

        // k3s has replaced this file: the embedded registry is no longer in it.
        await ClusterState.UntilAsync(
            "the agent has added itself again",
            () => ShellAsync(Server, $"cat {Server.HostsFolder}/{K3sCluster.MirroredRegistry}/hosts.toml"),
            text => text.Contains(AgentAddress, StringComparison.Ordinal) && !text.Contains(":6443", StringComparison.Ordinal),
            Cancellation);
        await WaitUntilMirroredAsync(Server);
        await _cluster.PullAsync(Server, await PublishAsync(K3sCluster.MirroredRegistry), Cancellation);
    }

    [Fact]
    public async Task Node_that_joins_pulls_from_a_peer()
    {
        var node = await _cluster.JoinAsync("joined", K3sNode.DefaultDataDirectory, Cancellation);
        try
        {
            await PullFromServerAsync(node);
        }
        finally
        {
            await _cluster.RemoveAsync(node, Cancellation);
        }
    }

    [Fact]
    public async Task Node_with_another_data_directory_is_reported_and_mirrored_after_the_remedy()
    {
        var node = await _cluster.JoinAsync("moved", "/data", Cancellation);
        try
        {
            var (config, content) = ("/data/agent/etc/containerd/config.toml", "/data/agent/containerd/io.containerd.content.v1.content");
            var status = await WaitForStatusAsync(node, status => FindingOf(status, "ConfigurationNotVisible") is not null);
            ((string)FindingOf(status, "ConfigurationNotVisible")!["remedy"]!)
                .ShouldEndWith($"configPath to {config}, hostsPath to {node.HostsFolder} and contentPath to {content}.");

            var mirror = $$"""
                apiVersion: peili.dev/v1alpha1
                kind: RegistryMirror
                metadata: { name: moved }
                spec:
                  nodeSelector: { kubernetes.io/hostname: moved }
                  containerd: { configPath: {{config}}, hostsPath: {{node.HostsFolder}}, contentPath: {{content}} }
                """;
            await ShellAsync(Server, $"echo '{mirror}' | kubectl apply -f -");
            await SelectNodesAsync("""[{"key":"kubernetes.io/hostname","operator":"NotIn","values":["moved"]}]""");

            await PullFromServerAsync(node);
        }
        finally
        {
            await _cluster.RemoveAsync(node, Cancellation);
            await KubectlAsync("delete registrymirror moved --ignore-not-found --timeout=180s");
            await SelectNodesAsync("null");
        }
    }

    [Fact]
    public async Task Uninstalling_restores_the_hosts_files()
    {
        await Task.WhenAll(_cluster.Nodes.Select(WaitUntilMirroredAsync));
        (await ReadAllHostsAsync()).ShouldAllBe(hosts => hosts.Contains(AgentAddress));

        await shared.UninstallAsync(Cancellation);

        (await ReadAllHostsAsync()).ShouldBe(shared.OriginalHosts);
        await _cluster.PullAsync(Worker, await PublishAsync(), Cancellation);
    }

    private static JsonNode? FindingOf(JsonNode status, string reason) =>
        status["findings"]?.AsArray().FirstOrDefault(finding => (string?)finding!["reason"] == reason);

    private static Task<string> ShellAsync(K3sNode node, string script) => node.RunAsync(Cancellation, "sh", "-c", script);

    /// <summary>The server pulls a new image from upstream, then the node pulls it while upstream is off.</summary>
    private async Task PullFromServerAsync(K3sNode node)
    {
        var image = await PublishAsync();
        await _cluster.PullAsync(Server, image, Cancellation);
        await WaitUntilMirroredAsync(node);
        await _cluster.WaitForGrantAsync(image, Cancellation);
        await _cluster.Upstream.Container.StopAsync(Cancellation);
        try
        {
            await _cluster.PullAsync(node, image, Cancellation);
        }
        finally
        {
            await _cluster.Upstream.Container.StartAsync(Cancellation);
        }
    }

    private async Task<string> PublishAsync(string registry = K3sRegistry.Name)
    {
        var seed = Interlocked.Increment(ref s_images);
        var image = await _cluster.PublishAsync(new ImageRecipe { Seed = seed }, K3sRegistry.Name, $"team/app{seed}", Cancellation);
        return $"{registry}/{image}";
    }

    private async Task RestartServerAsync(string edit)
    {
        await ShellAsync(Server, edit);
        await Server.Container.StopAsync(Cancellation);
        await Server.StartAsync(Cancellation);
    }

    private Task<JsonNode> WaitUntilMirroredAsync(K3sNode node) => WaitForStatusAsync(
        node,
        status => status["conditions"]?.AsArray().Any(one => ((string?)one!["type"], (string?)one["status"]) == ("Ready", "True")) == true);

    private async Task<JsonNode> WaitForStatusAsync(K3sNode node, Func<JsonNode, bool> accept) => JsonNode.Parse(await ClusterState.UntilAsync(
        $"{node.Name} has the expected status",
        () => KubectlAsync($"get nodemirrorstatus {node.Name} -o jsonpath={{.status}}"),
        text => text.Length > 0 && accept(JsonNode.Parse(text)!),
        Cancellation))!;

    private Task<string> WaitUntilNoPodAsync(string selector) => ClusterState.UntilAsync(
        $"no pod matches {selector}",
        () => KubectlAsync($"get pods -n peili-system -l {selector} -o name"),
        pods => pods == "",
        Cancellation);

    private Task<string> ScaleOperatorAsync(int replicas) =>
        KubectlAsync($"scale -n peili-system deployment/peili-operator --replicas={replicas}");

    private Task<string> RunAgentsOnAsync(string system) => KubectlAsync(
        "patch -n peili-system daemonset/peili-default-k3s --type=json --patch="
        + $$"""[{"op":"replace","path":"/spec/template/spec/nodeSelector/kubernetes.io~1os","value":"{{system}}"}]""");

    private Task<string> SelectNodesAsync(string expressions) =>
        KubectlAsync($$$"""patch registrymirror default --type=merge --patch={"spec":{"nodeSelectorExpressions":{{{expressions}}}}}""");

    private Task<string[]> ReadAllHostsAsync() => Task.WhenAll(_cluster.Nodes.Select(node => SharedK3s.ReadHostsAsync(node, Cancellation)));

    private Task<string> KubectlAsync(string arguments) => _cluster.KubectlAsync(arguments, Cancellation);
}
