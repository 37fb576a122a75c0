using System.Text.Json.Nodes;
using Peili.Kubectl.Features.Install;
using Peili.LocalCluster;
using Peili.TestSupport.Files;
using RealKubectl = Peili.TestSupport.Kubernetes.Kubectl;

namespace Peili.Kubectl.Tests.Features.Install;

/// <summary>The manifests in the plugin, against those of kustomize.</summary>
[Tier(Tier.E2E)]
public sealed class ManifestsTests
{
    [Theory]
    [InlineData("v1.25.0+k3s1", "default")]
    [InlineData("v1.24.17-gke.100", "legacy")]
    public async Task Plugin_applies_what_kustomize_builds(string kubernetes, string folder)
    {
        Assert.SkipWhen(RealKubectl.WhyNot is not null, RealKubectl.WhyNot ?? "");
        var built = YamlDocuments.Read(await new RealKubectl(null).RunAsync("kustomize", Checkout.PathOf("config", folder)));

        var manifests = Manifests.For(kubernetes, "peili-system");

        manifests.Count.ShouldBe(built.Count);
        manifests.Where(manifest => !built.Any(json => JsonNode.DeepEquals(json, manifest.Json))).ShouldBeEmpty();
    }

    [Fact]
    public void Another_namespace_replaces_the_default_everywhere() => Manifests.For("v1.34.1", "other").Concat(Manifests.Optional("other"))
        .Where(manifest => manifest.Json.ToJsonString().Contains("\"peili-system\"", StringComparison.Ordinal)).ShouldBeEmpty();

    [Fact]
    public void Kubernetes_before_1_20_is_refused() =>
        Should.Throw<IOException>(() => Manifests.For("v1.19.16", "peili-system")).Message.ShouldContain("1.20 or newer");
}
