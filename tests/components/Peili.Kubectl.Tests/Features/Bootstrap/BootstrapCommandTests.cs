using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.Kubectl.Tests.Features.Bootstrap;

/// <summary>The refusals of <c>kubectl peili bootstrap</c> that need no cluster.</summary>
[Tier(Tier.E2E)]
public sealed class BootstrapCommandTests
{
    [Theory]
    [InlineData("Talos", 2, "can resolve tags")]
    [InlineData("cri-o", 2, "CRI-O pulls the images")]
    [InlineData("k9s", 64, "valid names are aks, ")]
    public async Task A_flavor_without_a_script_is_refused_with_the_reason(string flavor, int status, string reason)
    {
        var result = await Command.RunAsync(
            Path.Combine(Checkout.Programs, "kubectl-peili"),
            ["bootstrap", "--flavor", flavor, "--kubeconfig", "/nonexistent"],
            "",
            TestContext.Current.CancellationToken);

        (result.ExitCode, result.Output).ShouldBe((status, ""));
        result.Error.ShouldContain(reason);
    }
}
