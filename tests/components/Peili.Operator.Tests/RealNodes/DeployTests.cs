using Peili.LocalCluster;
using Peili.LocalCluster.Upstream;

namespace Peili.Operator.Tests.RealNodes;

/// <summary><c>make deploy</c> on a real Kubernetes with a real registry, and then without it.</summary>
public sealed class DeployTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Deploy_pushes_or_copies_the_images_and_ends_with_ready_nodes()
    {
        Assert.SkipUnless(Checkout.IsNative("peili-agent") && Checkout.IsNative("peili-operator"), "no native programs (make programs)");

        // Not the shared cluster: once kubelet has pulled an image, it no longer runs the imported copy under another name.
        await using var nodes = await RealCluster.StartAsync(nodes: 2);
        var cluster = nodes.Kubernetes;

        // The script runs on the control plane's machine, which reaches both the API server and the registry.
        var machine = cluster.ControlPlaneMachine;
        var kubeConfig = await nodes.WriteInsideKubeConfigAsync();

        await DeployAsync($"{UpstreamRegistry.Host}/team", expected: $"{UpstreamRegistry.Host}/team");
        await DeployAsync("", expected: "install.peili.invalid");
        await nodes.KubectlAsync("delete", "registrymirror", "default", "--timeout=300s");

        async Task DeployAsync(string registry, string expected)
        {
            var result = await machine.RunAsync(
                "env",
                [
                    $"KUBECONFIG={kubeConfig}", $"KUBECACHEDIR={kubeConfig}.cache", "NO_PROXY=*", "no_proxy=*",
                    "make", "-C", Checkout.PathOf(), "deploy",
                    $"REGISTRY={registry}", "BUILDER=prebuilt", "PUSH_OPTIONS=--dest-tls-verify=false",
                ],
                Cancellation);

            result.ExitCode.ShouldBe(0, result.Output + result.Error);
            result.Output.ShouldMatch(@"node1 +(default +)?\w+ +Compatible +True");
            var templates = await cluster.KubectlAsync(
                ["get", "deployments,daemonsets", "-n", "peili-system", "-o", "jsonpath={..containers[*].image}"], Cancellation);
            templates.OutputOrThrow("kubectl get").Split(' ').Select(image => image[..image.LastIndexOf(':')])
                .ShouldBe([$"{expected}/peili-agent", $"{expected}/peili-operator"], ignoreOrder: true);
        }
    }
}
