using Peili.Kubectl.Commands;
using Peili.Kubectl.Common;
using Peili.Kubectl.Tests.Support;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.TestSupport;
using Peili.TestSupport.Files;
using RealKubectl = Peili.TestSupport.Kubernetes.Kubectl;

namespace Peili.Kubectl.Tests.Features.Install;

/// <summary>What <c>install</c> and <c>uninstall</c> refuse, on a real API server without nodes.</summary>
[Tier(Tier.E2E)]
public sealed class RefusalTests : IDisposable
{
    private const string Objects = """
        {"apiVersion": "v1", "kind": "Namespace",
         "metadata": {"name": "strict", "labels": {"pod-security.kubernetes.io/enforce": "baseline"}}}
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shared"}}
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default", "namespace": "shared"}}
        {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "tiny", "namespace": "shared"},
         "spec": {"limits": [{"type": "Pod", "max": {"cpu": "1m"}}]}}
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "pi"}, "status": {"nodeInfo": {"architecture": "arm64"}}}
        """;

    private const string StrandedPod = """
        {"apiVersion": "v1", "kind": "Pod",
         "metadata": {"name": "agent", "namespace": "shared", "labels": {"app.kubernetes.io/part-of": "peili"}},
         "spec": {"nodeName": "pi", "containers": [{"name": "agent", "image": "none", "resources": {"limits": {"cpu": "1m"}}}]}}
        """;

    private const string LimitedCriticalPods = """
        {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": [{"name": "ResourceQuota",
         "configuration": {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "ResourceQuotaConfiguration", "limitedResources": [
          {"resource": "pods", "matchScopes": [{"scopeName": "PriorityClass", "operator": "In", "values": ["system-node-critical"]}]}]}}]}
        """;

    private const string PrivilegedNamespace = """
        {"apiVersion": "v1", "kind": "Namespace",
         "metadata": {"name": "peili-system", "labels": {"pod-security.kubernetes.io/enforce": "privileged"}}}
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "pi"}, "status": {"nodeInfo": {"architecture": "arm64"}}}
        """;

    private readonly TestDirectory _folder = new();

    private static string Version => PluginVersion.Current.Split('+')[0];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("--registry https://registry.example", "--registry must be")]
    [InlineData("--registry registry.example --images .", "exclude each other")]
    [InlineData("--mode Dry", "Mirror or Inspect")]
    [InlineData("--containerd-socket ../containerd.sock", "absolute path")]
    [InlineData("--tolerate dedicated=edge:NoSchedule", "key of a taint")]
    [InlineData("--pod-label owner", "must be one label")]
    [InlineData("--pod-label owner=a,tier=1", "must be one label")]
    [InlineData("--pod-label owner=-a", "must be one label")]
    [InlineData("--timeout 0s", "positive duration")]
    public async Task Invalid_option_is_named(string options, string message)
    {
        var result = await Plugin.RunAsync(_folder.PathOf("none"), null, ["peili", "install", .. options.Split(' ')]);

        result.ExitCode.ShouldBe(ExitStatus.Usage);
        result.Error.ShouldContain(message);
    }

    [Fact]
    public async Task Each_obstacle_is_named_and_the_cluster_stays_as_it_was()
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        await using var server = await ControlPlane.StartAsync(Cancellation);
        var kubectl = new RealKubectl(server.KubeConfig);
        await kubectl.RunWithAsync(Objects, "apply", "--validate=false", "-f", "-");
        var arm64 = await WriteImagesAsync("arm64", Version);
        var before = await SnapshotAsync();

        await RefusesAsync("has no images of Peili", "install", "--images", _folder.PathOf("none"));
        await RefusesAsync("this plugin installs", "install", "--images", await WriteImagesAsync("arm64", "0.3.0"));
        await RefusesAsync("pi is an arm64 node", "install", "--images", await WriteImagesAsync("amd64", Version));
        await RefusesAsync("Pod Security enforces baseline", "install", "--images", arm64, "--namespace", "strict");
        await RefusesAsync("the cluster rejects the pod", "install", "--images", arm64, "--namespace", "shared");
        (await SnapshotAsync()).ShouldBe(before);

        // No operator starts here, as with a mistyped registry. The manifests are applied, and copied images stay in use.
        await kubectl.RunAsync("create", "configmap", "peili-images", "--from-literal=tag=copied", "--namespace=shared");
        var installed = await Plugin.RunAsync(
            server.KubeConfig, null, ["peili", "install", "--registry", "registry.example", "--namespace", "shared", "--timeout", "1s"]);
        installed.Output.ShouldContain("still waiting for");
        (await SnapshotAsync()).ShouldContain(
            line => line.StartsWith("shared", StringComparison.Ordinal) && line.Contains("privileged", StringComparison.Ordinal),
            installed.Error);
        (await kubectl.RunAsync("get", "configmaps", "--namespace=shared")).ShouldContain("peili-images");
        (await kubectl.RunAsync("get", "deployments", "--namespace=shared", "-o", "jsonpath={..containers[0].image}"))
            .ShouldBe("install.peili.invalid/peili-operator:copied");
        await kubectl.RunAsync("wait", "--for=condition=Established", "crds", "--all");
        (await Plugin.RunAsync(server.KubeConfig, null, "peili", "status")).Output.ShouldContain(", namespace shared");
        await kubectl.RunAsync("delete", "registrymirrors", "--all");

        // No kubelet confirms the end of this pod.
        await kubectl.RunAsync("taint", "node", "pi", "node.kubernetes.io/unreachable:NoSchedule");
        await kubectl.RunWithAsync(StrandedPod, "create", "-f", "-");
        var removed = await Plugin.RunAsync(server.KubeConfig, null, ["peili", "uninstall", "--namespace", "shared"]);
        removed.ExitCode.ShouldBe(ExitStatus.Success, removed.Error);
        (await SnapshotAsync()).ShouldBe(before);

        await kubectl.RunAsync("create", "deployment", "peili-operator", "--image=none", "--namespace=shared");
        string[] deployment = ["deployment", "peili-operator", "--namespace=shared"];
        await kubectl.RunAsync(["label", .. deployment, "app.kubernetes.io/name=peili", "app.kubernetes.io/component=operator"]);
        await RefusesAsync("add --namespace shared", "install", "--images", arm64);
        await kubectl.RunAsync(["annotate", .. deployment, "meta.helm.sh/release-name=mirror"]);
        await RefusesAsync("the Helm release mirror manages Peili", "install", "--registry", "registry.example");
        await RefusesAsync("use helm uninstall", "uninstall", "--namespace", "shared");
        (await SnapshotAsync()).ShouldBe(before);

        async Task<string[]> SnapshotAsync() =>
        [
            .. (await kubectl.RunAsync(
                "get", "namespaces,nodes,crds,pods", "-A", "-o", """jsonpath={range .items[*]}{.metadata['name','labels']}{"\n"}{end}"""))
                .Split('\n').Where(
                    line => !line.StartsWith("kube-", StringComparison.Ordinal) && !line.StartsWith("default", StringComparison.Ordinal)),
        ];

        async Task RefusesAsync(string message, params string[] arguments)
        {
            var result = await Plugin.RunAsync(server.KubeConfig, null, ["peili", .. arguments]);
            result.Error.ShouldContain(message);
            result.ExitCode.ShouldBe(ExitStatus.CouldNotTell);
        }
    }

    [Fact]
    public async Task Pipe_is_admitted_where_critical_pods_need_a_quota()
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        await File.WriteAllTextAsync(_folder.PathOf("admission.json"), LimitedCriticalPods, Cancellation);
        await using var server = await ControlPlane.StartWithAdmissionAsync(_folder.PathOf("admission.json"), Cancellation);
        var kubectl = new RealKubectl(server.KubeConfig);
        await kubectl.RunWithAsync(PrivilegedNamespace, "apply", "--validate=false", "-f", "-");
        string[] install = ["peili", "install", "--images", await WriteImagesAsync("arm64", Version)];

        // A dry run creates no quota, so only a pod without priority passes.
        var planned = await Plugin.RunAsync(server.KubeConfig, null, [.. install, "--dry-run"]);
        planned.ExitCode.ShouldBe(ExitStatus.Success, planned.Error);

        var installing = Plugin.RunAsync(server.KubeConfig, null, install);
        string[] list = ["get", "pods", "--namespace=peili-system", "-o", "jsonpath={.items[*].spec.priorityClassName}{.items[*].kind}"];
        var pipe = "";
        await Eventually.IsTrueAsync(async () => (pipe = await kubectl.RunAsync(list)).Length > 0, "the pipe pod exists");
        await kubectl.RunAsync("delete", "node", "pi");
        var failed = await installing;

        pipe.ShouldStartWith("system-node-critical");
        failed.Error.ShouldContain("the node pi was deleted");
        (await kubectl.RunAsync("get", "resourcequotas", "--namespace=peili-system", "-o", "name")).ShouldBeEmpty();
    }

    private async Task<string> WriteImagesAsync(string architecture, string version)
    {
        var folder = Directory.CreateDirectory(_folder.PathOf($"{architecture}-{version}")).FullName;
        var recipe = new ImageRecipe { Seed = 1, Layers = [new LayerRecipe(1000)], Platforms = [$"linux/{architecture}"] };
        var image = await ImageBuilder.BuildAsync(recipe, Path.Combine(folder, "layout"), Cancellation);
        foreach (var program in new[] { "peili-agent", "peili-operator" })
        {
            var name = $"placeholder.peili.invalid/{program}:{version}";
            await image.WriteOciArchiveAsync(Path.Combine(folder, $"{program}.tar"), name, Cancellation);
        }

        return folder;
    }
}
