using Peili.LocalCluster.Processes;
using Peili.TestSupport.Kubernetes;

namespace Peili.Kubernetes.Tests;

/// <summary>The server that the other tests rely on, seen by kubectl.</summary>
public sealed class ControlPlaneTests(SharedApiServer shared)
{
    [Fact]
    public async Task Kubectl_gets_on_with_the_control_plane()
    {
        var controlPlane = await shared.GetAsync();
        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        Assert.SkipUnless(path.Any(folder => File.Exists(Path.Combine(folder, "kubectl"))), "kubectl is not installed");

        (await KubectlAsync("--kubeconfig", controlPlane.KubeConfig, "get", "--raw", "/readyz")).ShouldBe("ok");
        (await KubectlAsync("--kubeconfig", controlPlane.KubeConfig, "get", "namespaces", "-o", "name")).ShouldContain("namespace/default");
    }

    private static async Task<string> KubectlAsync(params string[] arguments) =>
        (await Command.RunAsync("kubectl", arguments, "", TestContext.Current.CancellationToken)).OutputOrThrow("kubectl");
}
