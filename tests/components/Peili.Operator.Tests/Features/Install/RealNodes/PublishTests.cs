using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;
using Peili.TestSupport.Files;

namespace Peili.Operator.Tests.Features.Install.RealNodes;

/// <summary><c>make publish</c> to a real registry with a password, and Helm's installation from there.</summary>
public sealed class PublishTests : IDisposable
{
    private const string Registry = $"{UpstreamRegistry.Host}/{UpstreamRegistry.PrivateRepositories}team";

    private const string NodeLogin = $"""
        [plugins."io.containerd.cri.v1.images".registry.configs."{UpstreamRegistry.Host}".auth]
        username = "node"
        password = "secret"
        """;

    private const string UserLogin = $$"""{"auths": {"{{UpstreamRegistry.Host}}": {"auth": "bm9kZTpzZWNyZXQ="} } }""";

    private static readonly string s_version = Common.OperatorVersion.Current.Split('+')[0];

    private readonly TestDirectory _home = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task The_package_is_published_once_and_installs_without_values()
    {
        Assert.SkipWhen(Checkout.Package is null, "no release was packed (make test-e2e, or PEILI_PACKAGE)");
        Assert.SkipWhen(Helm.Three.WhyNot is not null, Helm.Three.WhyNot ?? "");
        var node = new KubernetesNodeOptions { Settings = new ContainerdSettings { ExtraToml = NodeLogin } };
        await using var cluster = await RealCluster.StartAsync(node, nodes: 1, importsImages: false);
        var upstream = cluster.Machines.Upstream;
        upstream.AskForLogin();

        (await PublishAsync()).Error.ShouldContain($"skopeo login {UpstreamRegistry.Host}");
        Directory.CreateDirectory(_home.PathOf(".docker"));
        _home.Write(".docker/config.json", UserLogin);
        await cluster.Machines.PublishAsync(new ImageRecipe { Seed = 1 }, "private/team/charts/peili", s_version, Cancellation);
        (await PublishAsync()).Error.ShouldContain($"these tags name other content: {Registry}/charts/peili:{s_version}. OVERWRITE=yes");
        (await ListPushedAsync()).ShouldBeEmpty();

        var published = (await PublishAsync("OVERWRITE=yes")).OutputOrThrow("make publish");
        (await ListPushedAsync()).ShouldBe(["peili-agent", "peili-operator", "peili"]);
        await upstream.ForgetRequestsAsync(Cancellation);
        (await PublishAsync()).OutputOrThrow("make publish").ShouldBe(published);
        (await ListPushedAsync()).ShouldBeEmpty();

        var lines = published.Trim().Split('\n');
        var index = await RunAsync("skopeo", "inspect", "--raw", "--tls-verify=false", $"docker://{WithoutTag(lines[0])}");
        var packaged = await RunAsync("tar", "-xOf", Path.Combine(Checkout.Package!, "images", "peili-agent.tar"), "index.json");
        ListDigests(index).ShouldContain(ListDigests(packaged).Single());

        var kubeConfig = await cluster.WriteInsideKubeConfigAsync();
        string[] install = [Helm.Three.Program, .. lines[^1].Split(' ')[1..], "--wait", $"--kubeconfig={kubeConfig}"];
        (await RunAsync(install)).OutputOrThrow("helm install");
        await cluster.ApplyMirrorAsync("default");
        await cluster.WaitUntilReadyAsync();
        (await cluster.KubectlAsync("get", "pods", "-n", "peili-system", "-o", "jsonpath={..containerStatuses[0].imageID}"))
            .Split(' ').Distinct().ShouldBe(lines[..2].Select(WithoutTag), ignoreOrder: true);

        Task<CommandResult> RunAsync(params string[] command) => cluster.Kubernetes.ControlPlaneMachine.RunAsync(
            "env", [$"HOME={_home.Path}", "NO_PROXY=*", "no_proxy=*", .. command], Cancellation);

        Task<CommandResult> PublishAsync(params string[] settings) => RunAsync(
            ["make", "-sC", Checkout.PathOf(), "publish", $"DIST={Checkout.Package}", $"REGISTRY={Registry}", "INSECURE=yes", .. settings]);

        async Task<IEnumerable<string>> ListPushedAsync() =>
            from request in await upstream.ReadRequestsAsync(Cancellation)
            where request.Method == "PUT" && request.Target.EndsWith($"/manifests/{s_version}", StringComparison.Ordinal)
            select request.Target.Split('/')[^3];
    }

    private static string WithoutTag(string reference) => reference.Replace($":{s_version}@", "@", StringComparison.Ordinal);

    private static IEnumerable<string> ListDigests(CommandResult index) =>
        JsonNode.Parse(index.OutputOrThrow("reading an index"))!["manifests"]!.AsArray().Select(entry => (string)entry!["digest"]!);
}
