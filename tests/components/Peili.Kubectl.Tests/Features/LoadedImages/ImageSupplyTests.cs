using Peili.AgentApi.Reports.Coverage;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Status.Overview;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class ImageSupplyTests
{
    private const string Digest = "sha256:1111111111111111111111111111111111111111111111111111111111111111";

    private static readonly LoadedImage[] s_loaded =
    [
        new()
        {
            Spec = new LoadedImageSpec
            {
                Image = "docker.io/library/nginx:1",
                Content = new LoadedContent { Digest = Digest, MediaType = "manifest", TargetSize = 1, Size = 1 },
            },
        },
    ];

    [Theory]
    [InlineData("docker.io", $"nginx:2@{Digest}", false)]
    [InlineData("docker.io", "quay.io/other:1", false)]
    [InlineData("docker.io", "nginx:2", true)]
    [InlineData("quay.io", "install.peili.invalid/peili-agent:1", false)]
    [InlineData("quay.io", "ghcr.io/other:1", true)]
    public void Outage_is_wrong_unless_loaded_images_replace_the_registry(string host, string otherImage, bool isWrong) =>
        IsWrong(host, new ImageSupply(s_loaded, [Pod("nginx:1"), Pod(otherImage)], [])).ShouldBe(isWrong);

    [Fact]
    public void Outage_is_wrong_without_loaded_images_or_the_right_to_list_pods()
    {
        IsWrong("docker.io", new ImageSupply([], [], [])).ShouldBeTrue();
        IsWrong("docker.io", new ImageSupply(s_loaded, pods: null, [])).ShouldBeTrue();
        IsWrong("docker.io", new ImageSupply(s_loaded, [], templates: null)).ShouldBeTrue();
    }

    [Theory]
    [InlineData("nginx:1", false)]
    [InlineData("nginx:2", true)]
    public void Outage_is_wrong_if_a_workload_without_pods_needs_the_registry(string image, bool isWrong) =>
        IsWrong("docker.io", new ImageSupply(s_loaded, [Pod("nginx:1")], templates: [Pod(image)])).ShouldBe(isWrong);

    [Fact]
    public void Load_is_the_remedy_for_awaited_names_that_no_registry_delivers()
    {
        string[] awaited = ["nginx:1", "nginx:2", "quay.io/up:1", "local.peili.invalid/app:1", "install.peili.invalid/peili-agent:1"];
        var set = new ImageSet { Status = new ImageSetStatus { Images = [new ImageStatus { Name = "site.invalid/listed:1" }] } };
        var supply = new ImageSupply(s_loaded, [.. awaited.Select(Pod), Pod("nginx:3") with { HasPulled = true }], []);

        var problem = supply.FindMissing([set], ["docker.io"], refused: []).ShouldHaveSingleItem();

        problem.What.ShouldEndWith(": docker.io/library/nginx:2, local.peili.invalid/app:1, site.invalid/listed:1.");
        problem.Next.ShouldStartWith("kubectl peili load");
    }

    [Fact]
    public void Load_is_no_remedy_for_an_image_that_the_nodes_refuse()
    {
        var digest = $"sha256:{new string('a', 64)}";
        var supply = new ImageSupply(s_loaded, [Pod("nginx:2"), Pod($"nginx:3@{digest}"), Pod("nginx:4")], []);

        var problems = supply.FindMissing([], ["docker.io"], ["docker.io/library/nginx:2", $"docker.io/library/nginx@{digest}"]);

        problems.ShouldHaveSingleItem().What.ShouldEndWith(": docker.io/library/nginx:4.");
    }

    [Theory]
    [InlineData("local.peili.invalid/app:1", "kubectl peili load")]
    [InlineData("docker.io/library/nginx:1", "ImageSet")]
    public void Coverage_recommends_load_only_for_a_name_without_a_registry(string image, string remedy) =>
        CoverageFinding.Of(ImageCopies.Of(image, PullObstacle.NoHolder), "default", new NodeGroup("linux", "amd64", null, null, []))
            .Remedy!.ShouldContain(remedy);

    private static bool IsWrong(string host, ImageSupply supply)
    {
        var mirror = new RegistryMirror { Status = new RegistryMirrorStatus { Outages = [new RegistryOutage { Host = host }] } };
        var @operator = new OperatorOverview(1, 1, "leader", DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch, 15, []);
        var loaded = new FeatureStatus([]) { ReplacesRegistry = supply.Replaces };
        return ProblemFinder.Find("peili-system", @operator, [], [mirror], [loaded], [], DateTimeOffset.UnixEpoch)
            .Single(problem => problem.What.StartsWith($"Registry {host}", StringComparison.Ordinal)).IsWrong;
    }

    private static WorkloadObject Pod(string image) =>
        new() { PodSpec = new WorkloadSpec { Containers = [new WorkloadSpec.Container("app", image, null)] } };
}
