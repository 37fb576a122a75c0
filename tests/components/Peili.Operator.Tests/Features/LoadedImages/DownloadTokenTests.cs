using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.LoadedImages;

namespace Peili.Operator.Tests.Features.LoadedImages;

/// <summary>The download token of a LoadedImage, in its status and in the agents' lists.</summary>
public sealed class DownloadTokenTests
{
    private static readonly RegistryMirror s_mirror = new();
    private static readonly LoadNode[] s_nodes = [NodeOf("a"), NodeOf("b")];

    [Fact]
    public void Only_the_keeper_gets_the_digest_of_the_token_in_the_status()
    {
        var plan = Plan(Image("first"));

        var entries = s_nodes.Select(node => plan.ListFor(node).ToRequest().Images.Single()).ToList();
        entries.Single(entry => entry.Keep).DownloadTokenDigest.ShouldBe(DownloadTokens.DigestOf(StatusOf(plan).DownloadToken));
        entries.Single(entry => !entry.Keep).DownloadTokenDigest.ShouldBeEmpty();
    }

    [Fact]
    public void Token_outlasts_a_new_spec_before_its_status_is_written()
    {
        var first = Plan(Image("first"));

        var second = Plan(Image("first", generation: 2), first);

        StatusOf(second).DownloadToken.ShouldBe(StatusOf(first).DownloadToken);
    }

    [Fact]
    public void Next_leader_keeps_the_token()
    {
        var status = StatusOf(Plan(Image("first")));

        var plan = Plan(Image("first") with { Status = status });

        StatusOf(plan).DownloadToken.ShouldBe(status.DownloadToken);
    }

    [Fact]
    public void Name_that_is_loaded_again_gets_a_new_token()
    {
        var first = Plan(Image("first"));

        var second = Plan(Image("second"), first);

        StatusOf(second).DownloadToken.ShouldNotBe(StatusOf(first).DownloadToken);
    }

    [Fact]
    public void Status_of_the_last_release_is_outdated_by_its_missing_token()
    {
        var wanted = StatusOf(Plan(Image("first")));

        LoadStatusReport.AreSame(wanted with { DownloadToken = "" }, wanted).ShouldBeFalse();
    }

    private static LoadNode NodeOf(string name) =>
        new(new Node { Metadata = new ObjectMeta { Name = name } }, s_mirror.Spec, new LoadingStatus());

    private static LoadedImage Image(string uid, long generation = 1)
    {
        var image = LoadedImageControllerTests.ImageOf("app");
        return image with { Metadata = image.Metadata with { Uid = uid, Generation = generation } };
    }

    private static LoadPlan Plan(LoadedImage image, LoadPlan? last = null) =>
        new([image], s_nodes, new LoadAdmission([s_mirror], []), last);

    private static LoadedImageStatus StatusOf(LoadPlan plan) =>
        LoadStatusReport.Of(plan.Images[0], uploadError: null, mirrors: [], before: null, DateTimeOffset.UnixEpoch);
}
