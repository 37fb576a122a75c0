using System.Text.Json;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;

namespace Peili.Pulls.Tests;

/// <summary>The mirror is an OCI registry for others than containerd, too.</summary>
[Collection(typeof(SharedNodes1_6))]
public sealed class OtherClientTests(Cluster1_6 nodes) : ClusterTest(nodes)
{
    [Fact]
    public async Task Skopeo_copies_an_image_from_the_registry_listener_and_verifies_it()
    {
        await PrepareAsync();
        await Nodes.Second.Agent.StopAsync(Cancelled);
        await Nodes.Second.Agent.StartAsync(Nodes.OptionsOf("--registry-auth", "none"), Cancelled);
        var image = await Nodes.PublishAsync(new LocalCluster.Images.ImageRecipe { Seed = MirroredCluster.NextSeed() }.WithIndex(), Cancelled);
        await PullAndAnnounceAsync(Nodes.First, image);
        var target = Path.Combine(Nodes.Cluster.Directory, "skopeo");

        // Node 2 has nothing of it: every byte goes through both agents. skopeo checks each digest as it copies.
        var platform = image.Image.Platforms.Single(built => built.Platform == LocalCluster.Images.ImageRecipe.OwnPlatform);
        var copied = await Nodes.Second.Machine.RunAsync(
            "skopeo",
            [
                "copy", "--preserve-digests", "--src-tls-verify=false", "--insecure-policy", "--tmpdir", Nodes.Cluster.Directory,
                $"docker://{AgentProcess.RegistryEndpoint}/{image.Repository}@{platform.Manifest.Digest}", $"oci:{target}:copy",
            ],
            Cancelled);

        copied.ExitCode.ShouldBe(0, copied.Error + Nodes.ReadAgentLogs());
        foreach (var layer in platform.Layers)
        {
            new FileInfo(Path.Combine(target, "blobs", "sha256", layer.Hex)).Length.ShouldBe(layer.Size);
        }

        (await MirroredCluster.ReadTotalAsync(Nodes.Second, "peerBytes", Cancelled)).ShouldBeGreaterThanOrEqualTo(platform.Layers.Sum(layer => layer.Size));
    }

    [Fact]
    public async Task Skopeo_copies_a_tag_of_another_node_and_lists_its_tags_with_the_registry_secret()
    {
        await PrepareAsync();
        var image = await SmallImageAsync();
        await PullAndAnnounceAsync(Nodes.First, image);

        // A pod cannot use the way of these clients to an image that its registry may refuse it.
        foreach (var name in new[] { $"{Named(UpstreamRegistry.Host)}/{image.Repository}", image.Repository })
        {
            (await Nodes.Second.Containerd.PullAsync($"{AgentProcess.RegistryEndpoint}/{name}@{image.Image.Root.Digest}", Patience, Cancelled)).Succeeded.ShouldBeFalse();
        }

        var target = Path.Combine(Nodes.Cluster.Directory, $"skopeo-{image.Repository.Replace('/', '-')}");

        // While upstream answers it resolves the tag, and the content comes from the other node. While it does not, all of it does.
        foreach (var isUp in new[] { true, false })
        {
            if (!isUp)
            {
                await Nodes.Cluster.Upstream.StopAsync();
            }

            string[] copy = ["copy", "--preserve-digests", "--src-tls-verify=false", "--src-creds", $"node:{SecretOf(Nodes.Second)}", "--insecure-policy", "--tmpdir", Nodes.Cluster.Directory, NameOf(image.Repository, image.Tag), $"oci:{target}:up-{isUp}"];
            await EventuallyAsync(async () => (await Nodes.Second.Machine.RunAsync("skopeo", copy, Cancelled)).ExitCode == 0);
        }

        var listed = await Nodes.Second.Machine.RunAsync("skopeo", ["list-tags", "--tls-verify=false", "--creds", $"node:{SecretOf(Nodes.Second)}", NameOf(image.Repository)], Cancelled);
        listed.OutputOrThrow("skopeo list-tags").ShouldContain($"\"{image.Tag}\"");
        (await Nodes.Second.Machine.RunAsync("skopeo", ["list-tags", "--tls-verify=false", NameOf(image.Repository)], Cancelled)).ExitCode.ShouldNotBe(0, "it has no password");
        await Nodes.Cluster.Upstream.StartAsync(Cancelled);
        (await Nodes.Cluster.Upstream.ReadRequestsAsync(Cancelled)).ShouldAllBe(request => request.Client.Equals(Nodes.First.Machine.Address) || request.Method == "HEAD" || request.Target == "/v2/");
    }

    [Fact]
    public async Task Crane_pulls_a_tag_of_another_node_and_lists_its_tags()
    {
        await PrepareAsync();
        SkipWithout(Client.Crane.WhyNot);
        var image = await SmallImageAsync();
        await PullAndAnnounceAsync(Nodes.First, image);
        var name = $"{AgentProcess.RegistryEndpoint}/{Named(UpstreamRegistry.Host)}/{image.Repository}";
        var folder = Directory.CreateDirectory(Path.Combine(Nodes.Second.Directory, "crane")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "config.json"), JsonSerializer.Serialize(new { auths = new Dictionary<string, object> { [$"{AgentProcess.RegistryEndpoint}"] = new { username = "node", password = SecretOf(Nodes.Second) } } }), Cancelled);

        await EventuallyAsync(async () => (await CraneAsync("pull", "--format=oci", $"{name}:{image.Tag}", Path.Combine(folder, "image"))).ExitCode == 0);

        foreach (var layer in image.Image.Layers)
        {
            new FileInfo(Path.Combine(folder, "image", "blobs", "sha256", layer.Hex)).Length.ShouldBe(layer.Size);
        }

        (await CraneAsync("digest", $"{name}:{image.Tag}")).OutputOrThrow("crane digest").Trim().ShouldBe(image.Image.Root.Digest);
        (await CraneAsync("ls", name)).OutputOrThrow("crane ls").Trim().ShouldBe(image.Tag);

        Task<CommandResult> CraneAsync(params string[] arguments) =>
            Nodes.Second.Machine.RunAsync("env", [$"DOCKER_CONFIG={folder}", Client.Crane.Program, .. arguments], Cancelled);
    }

    [Fact]
    public async Task Helm_pulls_a_chart_that_another_node_holds()
    {
        SkipWithout(Helm.Four.WhyNot);
        var folder = await FolderAsync("charts");
        (await Helm.Four.RunAsync(["create", Path.Combine(folder, "app")], Cancelled)).OutputOrThrow("helm create");
        (await Helm.Four.RunAsync(["package", Path.Combine(folder, "app"), "--destination", folder], Cancelled)).OutputOrThrow("helm package");
        await PublishAsync("charts/app:0.1.0", Helm.Four.Program, "push", Path.Combine(folder, "app-0.1.0.tgz"), "oci://127.0.0.1:5001/charts", "--plain-http");

        await RunOnSecondAsync(Helm.Four.Program, ["pull", $"oci://{Mirrored("charts/app")}", "--version", "0.1.0", "--plain-http", "--username", "node", "--password", SecretOf(Nodes.Second), "--destination", Nodes.Second.Directory]);

        (await File.ReadAllBytesAsync(Path.Combine(Nodes.Second.Directory, "app-0.1.0.tgz"), Cancelled)).ShouldBe(await File.ReadAllBytesAsync(Path.Combine(folder, "app-0.1.0.tgz"), Cancelled));
    }

    [Fact]
    public async Task Oras_pulls_a_model_that_another_node_holds_and_finds_its_signature()
    {
        SkipWithout(Client.Oras.WhyNot);
        var folder = await FolderAsync("models");
        await File.WriteAllTextAsync(Path.Combine(folder, "model.bin"), "weights", Cancelled);
        await File.WriteAllTextAsync(Path.Combine(folder, "model.sig"), "signed", Cancelled);
        await PublishAsync("models/small:1", "env", "-C", folder, Client.Oras.Program, "push", "--plain-http", "127.0.0.1:5001/models/small:1", "--artifact-type", "example/model", "model.bin");
        var attached = await Nodes.Cluster.Upstream.Machine.RunAsync("env", ["-C", folder, Client.Oras.Program, "attach", "--plain-http", "--artifact-type", "example/signature", "--format", "go-template", "--template", "{{.digest}}", "127.0.0.1:5001/models/small:1", "model.sig"], Cancelled);
        var signature = attached.OutputOrThrow("oras attach").Trim();
        await FetchAsync($"models/small@{signature}");

        string[] access = ["--plain-http", "--username", "node", "--password", SecretOf(Nodes.Second), Mirrored("models/small:1")];
        await RunOnSecondAsync(Client.Oras.Program, ["pull", "--output", Nodes.Second.Directory, .. access]);
        await RunOnSecondAsync(Client.Oras.Program, ["discover", "--format", "json", .. access], output => output.Contains(signature, StringComparison.Ordinal));

        (await File.ReadAllTextAsync(Path.Combine(Nodes.Second.Directory, "model.bin"), Cancelled)).ShouldBe("weights");
    }

    /// <summary>The manual's commands. Each client verifies the node's certificate, and the other tests use the forms without it.</summary>
    [Fact]
    public async Task Skopeo_crane_oras_and_Helm_pull_over_verified_TLS()
    {
        SkipWithout(Helm.Four.WhyNot ?? Client.Crane.WhyNot ?? Client.Oras.WhyNot);
        var folder = await FolderAsync("verified");
        var source = Path.Combine(folder, "web");
        (await Helm.Four.RunAsync(["create", source], Cancelled)).OutputOrThrow("helm create");
        (await Helm.Four.RunAsync(["package", source, "--destination", folder], Cancelled)).OutputOrThrow("helm package");
        var archive = Path.Combine(folder, "web-0.1.0.tgz");
        await PublishAsync("charts/web:0.1.0", Helm.Four.Program, "push", archive, "oci://127.0.0.1:5001/charts", "--plain-http");
        var (state, secret, chart) = (Nodes.Second.Agent.StatePath, SecretOf(Nodes.Second), Mirrored("charts/web:0.1.0"));
        var certificate = Path.Combine(state, "registry.crt");
        string[] access = ["--ca-file", certificate, "--username", "node", "--password", secret];
        string[] crane = [$"DOCKER_CONFIG={folder}", $"SSL_CERT_FILE={certificate}", Client.Crane.Program];

        await RunOnSecondAsync(Helm.Four.Program, ["pull", $"oci://{chart}", "--destination", Nodes.Second.Directory, .. access]);
        await RunOnSecondAsync(Client.Oras.Program, ["manifest", "fetch", chart, .. access]);
        await RunOnSecondAsync("skopeo", ["inspect", "--raw", "--cert-dir", state, "--creds", $"node:{secret}", $"docker://{chart}"]);
        await RunOnSecondAsync("env", [.. crane, "auth", "login", $"{AgentProcess.RegistryEndpoint}", "-u", "node", "-p", secret]);
        var log = await Nodes.Second.Machine.RunAsync("env", [.. crane, "--verbose", "manifest", chart], Cancelled);

        log.ExitCode.ShouldBe(0, log.Error);
        log.Error.ShouldContain($"200 https://{AgentProcess.RegistryEndpoint}/v2/{Named(UpstreamRegistry.Host)}/charts/web/manifests/");
    }

    [Fact]
    public async Task Flux_pulls_manifests_that_another_node_holds()
    {
        SkipWithout(Client.Flux.WhyNot);
        var folder = await FolderAsync("manifests");
        await File.WriteAllTextAsync(Path.Combine(folder, "app.yaml"), "kind: ConfigMap", Cancelled);
        await PublishAsync("manifests/app:1", Client.Flux.Program, "push", "artifact", "oci://127.0.0.1:5001/manifests/app:1", "--path", folder, "--source", "test", "--revision", "1", "--insecure-registry");
        var output = Directory.CreateDirectory(Path.Combine(Nodes.Second.Directory, "manifests")).FullName;

        await RunOnSecondAsync(Client.Flux.Program, ["pull", "artifact", $"oci://{Mirrored("manifests/app:1")}", "--output", output, "--insecure-registry", "--creds", $"node:{SecretOf(Nodes.Second)}"]);

        (await File.ReadAllTextAsync(Path.Combine(output, "app.yaml"), Cancelled)).ShouldBe("kind: ConfigMap");
    }

    /// <summary>Clients come from conda-forge, which a machine may not reach.</summary>
    private static void SkipWithout(string? whyNot)
    {
        if (whyNot is not null)
        {
            Assert.Skip(whyNot);
        }
    }

    private async Task<string> FolderAsync(string name)
    {
        await PrepareAsync();
        return Directory.CreateDirectory(Path.Combine(Nodes.Cluster.Directory, name)).FullName;
    }

    /// <summary>Has a client push an artifact to upstream, and node 1 fetch it.</summary>
    private async Task PublishAsync(string name, string client, params string[] arguments)
    {
        (await Nodes.Cluster.Upstream.Machine.RunAsync(client, arguments, Cancelled)).OutputOrThrow($"the push of {name}");
        await FetchAsync(name);
    }

    private async Task FetchAsync(string name) =>
        (await Nodes.First.Containerd.RunCtrAsync(["content", "fetch", "--plain-http", $"{UpstreamRegistry.Host}/{name}"], Cancelled)).OutputOrThrow("ctr content fetch");

    /// <summary>Runs a client on node 2 until that has heard of what node 1 holds.</summary>
    private async Task RunOnSecondAsync(string client, string[] arguments, Func<string, bool>? isRight = null)
    {
        CommandResult? result = null;
        await EventuallyAsync(
            async () =>
            {
                result = await Nodes.Second.Machine.RunAsync(client, arguments, Cancelled);
                return result.ExitCode == 0 && isRight?.Invoke(result.Output) != false;
            },
            () => $"{result?.Output}{result?.Error}");
    }

    private static string Mirrored(string name) => $"{AgentProcess.RegistryEndpoint}/{Named(UpstreamRegistry.Host)}/{name}";

    private static string NameOf(string repository, string? tag = null) => $"docker://{Mirrored(repository)}{(tag is null ? "" : $":{tag}")}";

    /// <summary>Names have no colons.</summary>
    private static string Named(string registry) => registry.Replace(':', '_');

    private static string SecretOf(ClusterNode node) => File.ReadAllText(Path.Combine(node.Agent.StatePath, "registry.secret")).Trim();
}
