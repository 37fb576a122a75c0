using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Peili.Chart.Tests.Support;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Kubernetes;

namespace Peili.Chart.Tests;

/// <summary>The default names of Peili's images. The owner of their host could run code as root on every node.</summary>
[Tier(Tier.E2E)]
public sealed partial class PlaceholderTests
{
    private const string Placeholder = "placeholder.peili.invalid";

    /// <summary>The defaults of 0.9.0, as <c>helm upgrade --reuse-values</c> or a copied values.yaml passes them on.</summary>
    private const string FormerValues =
        """{"image": {"repository": "peili.dev/peili-operator"}, "agentImage": {"repository": "peili.dev/peili-agent"}}""";

    [Theory]
    [InlineData("default")]
    [InlineData("legacy")]
    public async Task Base_names_a_host_that_nobody_can_own(string name)
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");
        string[] arguments = ["kustomize", Checkout.PathOf("config", name)];

        var result = await Command.RunAsync("kubectl", arguments, "", TestContext.Current.CancellationToken);

        HostsIn(result.OutputOrThrow("kubectl kustomize")).ShouldBe([Placeholder]);
    }

    [Theory]
    [InlineData("{}", "", Placeholder)]
    [InlineData(FormerValues, "", Placeholder)]
    [InlineData(FormerValues, "reg.test", "reg.test")]
    public async Task Chart_names_the_registry_or_else_a_host_that_nobody_can_own(string json, string registry, string host)
    {
        var values = JsonNode.Parse(json)!.AsObject();
        values["imageRegistry"] = registry;
        foreach (var helm in new[] { Helm.Three, Helm.Four })
        {
            var chart = await Rendered.ChartAsync(helm, values);

            HostsIn(string.Concat(chart.Values.Select(entry => entry.ToJsonString()))).ShouldBe([host]);
        }
    }

    private static string[] HostsIn(string text) => [.. ImageName().Matches(text).Select(name => name.Value).Distinct()];

    /// <summary>Skips the example in a CRD's description.</summary>
    [GeneratedRegex(@"[a-z0-9.-]+(?<!\.example\.com)(?=/peili-(agent|operator)[:@])", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex ImageName();
}
