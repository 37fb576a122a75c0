using Peili.Kubectl.Commands;
using Peili.Kubectl.Tests.Support;
using Peili.LocalCluster.Kubernetes;
using Peili.TestSupport.Files;
using RealKubectl = Peili.TestSupport.Kubernetes.Kubectl;

namespace Peili.Kubectl.Tests.Features.Install;

/// <summary>The source of the images in an upgrade, on a real API server without nodes.</summary>
[Tier(Tier.E2E)]
public sealed class InstalledRegistryTests
{
    private const string Registry = "registry.example:5000/team";
    private const string Ready = """{"status": {"conditions": [{"type": "Ready", "status": "True"}]}}""";

    private const string CannotPull = """
        {"status": {"containerStatuses": [{"name": "operator", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]}}
        """;

    [Fact]
    public async Task Upgrade_keeps_the_registry_that_works()
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        await using var server = await ControlPlane.StartAsync(TestContext.Current.CancellationToken);
        using var empty = new TestDirectory();
        var kubectl = new RealKubectl(server.KubeConfig);
        string[] install = ["peili", "install", "--timeout", "1s"];
        await Plugin.RunAsync(server.KubeConfig, null, [.. install, "--registry", Registry]);

        await PlansRegistryAsync();

        var copying = await Plugin.RunAsync(server.KubeConfig, null, [.. install, "--images", empty.PathOf("none")]);
        copying.Error.ShouldContain("has no images of Peili");

        // A move to a mistyped registry leaves the former pods running.
        await AddPodAsync("former", await ReadImageAsync(), Ready);
        await Plugin.RunAsync(server.KubeConfig, null, [.. install, "--registry", "mistyped.example"]);
        await AddPodAsync("stuck", await ReadImageAsync(), CannotPull);
        await PlansRegistryAsync();

        // Only the registry that has never worked is left, so the plugin copies the images.
        await kubectl.RunAsync("delete", "pod", "former", "--namespace=peili-system");
        var retried = await Plugin.RunAsync(server.KubeConfig, null, [.. install, "--dry-run"]);
        retried.Error.ShouldContain("has no images of Peili");

        async Task PlansRegistryAsync()
        {
            var planned = await Plugin.RunAsync(server.KubeConfig, null, [.. install, "--dry-run"]);
            planned.ExitCode.ShouldBe(ExitStatus.Success, planned.Error);
            planned.Output.ShouldContain($"would run agents of {Registry}/peili-agent:");
        }

        Task<string> ReadImageAsync() =>
            kubectl.RunAsync("get", "deployments", "--namespace=peili-system", "-o", "jsonpath={..containers[0].image}");

        async Task AddPodAsync(string name, string image, string status)
        {
            const string labels = "--labels=app.kubernetes.io/name=peili,app.kubernetes.io/component=operator";
            await kubectl.RunAsync("run", name, "--namespace=peili-system", $"--image={image}", labels);
            await kubectl.RunAsync("patch", "pod", name, "--namespace=peili-system", "--subresource=status", "--type=merge", "-p", status);
        }
    }
}
