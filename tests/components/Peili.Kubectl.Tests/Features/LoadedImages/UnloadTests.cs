using Peili.Crds;
using Peili.Kubectl.Tests.Support;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

/// <summary><c>kubectl peili unload --prefix</c> on a real API server.</summary>
[Collection(nameof(Scene))]
public sealed class UnloadTests : IClassFixture<Scene>, IAsyncLifetime
{
    private const string Prefix = "local.peili.invalid/builds";
    private const string Neighbour = $"{Prefix}-of-others/app:unused";

    private const string Workloads =
        $$"""
        apiVersion: apps/v1
        kind: ReplicaSet
        metadata: {name: old, namespace: builds}
        spec:
          replicas: 0
          selector: {matchLabels: {app: old} }
          template: {metadata: {labels: {app: old} }, spec: {containers: [{name: a, image: "{{Prefix}}/app:replicaset"}]} }
        ---
        apiVersion: batch/v1
        kind: Job
        metadata: {name: once, namespace: builds}
        spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: "{{Prefix}}/app:job"}]} } }
        ---
        apiVersion: batch/CRON_VERSION
        kind: CronJob
        metadata: {name: nightly, namespace: builds}
        spec:
          schedule: "@yearly"
          jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: "{{Prefix}}/app:cronjob"}]} } } }
        ---
        apiVersion: apps/v1
        kind: ControllerRevision
        metadata: {name: db-1, namespace: builds}
        revision: 1
        data: {spec: {template: {spec: {containers: [{name: a, image: "{{Prefix}}/app:revision"}]} } } }
        """;

    private static readonly string[] s_used = ["cronjob", "job", "replicaset", "revision"];
    private static readonly string[] s_names = [.. s_used.Append("unused").Select(tag => $"{Prefix}/app:{tag}"), Neighbour];

    private readonly Scene _scene;

    public UnloadTests(Scene scene)
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        _scene = scene;
    }

    public async ValueTask InitializeAsync()
    {
        var images = s_names.Select(name => $$"""
            apiVersion: peili.dev/v1alpha1
            kind: LoadedImage
            metadata: {name: {{LoadedImageNames.ObjectNameOf(name)}} }
            spec: {image: "{{name}}", content: {digest: "sha256:{{1:x64}}", mediaType: manifest, targetSize: 1, size: 1} }
            """);
        await _scene.KubectlAsync(string.Join("\n---\n", images), "create", "--validate=false", "-f", "-");
    }

    public async ValueTask DisposeAsync() => await _scene.KubectlAsync("", "delete", "loadedimages", "--all");

    [Fact]
    public async Task Only_old_images_below_the_prefix_go_that_no_workload_names()
    {
        await _scene.KubectlAsync("", "create", "namespace", "builds");
        var cronVersion = await _scene.ReadCronJobVersionAsync();
        var workloads = Workloads.Replace("CRON_VERSION", cronVersion, StringComparison.Ordinal);
        await _scene.KubectlAsync(workloads, "create", "--validate=false", "-f", "-");
        try
        {
            (await UnloadAsync("--prefix", Prefix, "--older-than", "1d")).ShouldContain("0 unloaded, 0 in use, 5 newer");
            (await UnloadAsync(Neighbour, "--dry-run")).ShouldContain($"{Neighbour}: would be unloaded");
            var plan = await UnloadAsync("--prefix", $"{Prefix}/", "--older-than", "0s", "--dry-run");
            plan.ShouldContain($"{Prefix}/app:unused: would be unloaded");
            plan.ShouldContain($"{Prefix}/app:replicaset: kept for ReplicaSet builds/old");
            (await ListAsync()).ShouldBe(s_names, ignoreOrder: true);

            (await UnloadAsync("--prefix", Prefix, "--older-than", "0s")).ShouldContain("1 unloaded, 4 in use, 0 newer");

            (await ListAsync()).ShouldBe(s_names.Where(name => name != $"{Prefix}/app:unused"), ignoreOrder: true);
        }
        finally
        {
            await _scene.KubectlAsync("", "delete", "replicasets,jobs,cronjobs,controllerrevisions", "--all", "-n", "builds");
        }
    }

    [Fact]
    public async Task Nothing_goes_if_workloads_cannot_be_read()
    {
        await _scene.KubectlAsync("", "apply", "-f", Checkout.PathOf("config", "rbac", "image_loader_role.yaml"));
        var loader = await _scene.KubeConfigOfAsync("loader", "peili-image-loader");

        var result = await Plugin.RunAsync(loader, null, "peili", "unload", "--prefix", Prefix, "--older-than", "0s");

        result.ExitCode.ShouldBe(3, result.Error);
        result.Error.ShouldMatch("nothing was unloaded.*cronjobs.batch");
        (await ListAsync()).ShouldBe(s_names, ignoreOrder: true);
    }

    [Theory]
    [InlineData("")]
    [InlineData($"--prefix {Prefix}")]
    [InlineData("--older-than 0s")]
    [InlineData($"{Neighbour} --prefix {Prefix} --older-than 0s")]
    [InlineData($"--prefix {Prefix} --older-than 3weeks")]
    [InlineData($"--prefix {Neighbour} --older-than 0s")]
    public async Task Incomplete_or_invalid_selection_is_refused(string arguments)
    {
        var words = arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        (await Plugin.RunAsync(_scene.KubeConfig, null, ["peili", "unload", .. words])).ExitCode.ShouldBe(64);
    }

    private async Task<string> UnloadAsync(params string[] arguments) =>
        (await Plugin.RunAsync(_scene.KubeConfig, null, ["peili", "unload", .. arguments])).OutputOrThrow("unload");

    private async Task<string[]> ListAsync() =>
        (await _scene.KubectlAsync("", "get", "loadedimages", "-o", "jsonpath={.items[*].spec.image}")).Split(' ');
}
