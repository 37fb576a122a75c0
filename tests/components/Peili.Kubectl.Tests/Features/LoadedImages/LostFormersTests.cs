using Peili.Crds;
using Peili.Kubectl.Features.LoadedImages.Room;
using Peili.Kubectl.Tests.Support;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Rest;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

/// <summary>The search for the users of a lost former digest, on a real API server.</summary>
[Collection(nameof(Scene))]
public sealed class LostFormersTests : IClassFixture<Scene>
{
    private static readonly Removal s_used = Candidate(1);
    private static readonly Removal s_unused = Candidate(2);

    private readonly Scene _scene;
    private readonly List<string> _lines = [];

    public LostFormersTests(Scene scene)
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        _scene = scene;
    }

    [Fact]
    public async Task Digest_that_a_workload_names_stays_and_the_warning_names_unload()
    {
        var name = s_used.Image.Spec.Image;
        var deployment = $$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: shop, namespace: default}
            spec:
              selector: {matchLabels: {app: shop} }
              template: {metadata: {labels: {app: shop} }, spec: {containers: [{name: a, image: "{{name}}"}]} }
            """;
        await _scene.KubectlAsync(deployment, "create", "--validate=false", "-f", "-");
        try
        {
            (await ChooseAsync(_scene.KubeConfig)).ShouldBe([s_unused]);

            _lines.ShouldHaveSingleItem().ShouldMatch($"Deployment default/shop names it.*kubectl peili unload {name}");
        }
        finally
        {
            await _scene.KubectlAsync("", "delete", "deployment", "shop", "-n=default");
        }
    }

    [Fact]
    public async Task Nothing_goes_after_an_incomplete_search()
    {
        await _scene.KubectlAsync("", "apply", "-f", Checkout.PathOf("config", "rbac", "image_loader_role.yaml"));

        (await ChooseAsync(await _scene.KubeConfigOfAsync("loader", "peili-image-loader"))).ShouldBeEmpty();

        _lines.Count(line => line.Contains("not all workloads can be listed", StringComparison.Ordinal)).ShouldBe(2);
    }

    private static Removal Candidate(int build)
    {
        var content = new LoadedContent { Digest = $"sha256:{build:x64}", MediaType = "manifest", TargetSize = 1, Size = 1 };
        var spec = new LoadedImageSpec { Image = $"local.peili.invalid/shop@{content.Digest}", Content = content };
        return new Removal(new LoadedImage { Spec = spec }, Place: null, IsDisplaced: false);
    }

    private async Task<List<Removal>> ChooseAsync(string kubeConfig)
    {
        using var client = new ApiClient(ClusterConfiguration.Build(KubeConfig.Load(kubeConfig)));
        return await LostFormers.ChooseAsync(client, [s_used, s_unused], _lines.Add, TestContext.Current.CancellationToken);
    }
}
