using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.LoadedImages;

namespace Peili.Operator.Tests.Features.LoadedImages;

/// <summary>Plans with the most and the longest names, for agents of this version and of 0.4.0.</summary>
public sealed class LongListTests
{
    /// <summary>The limit in the source of 0.4.0.</summary>
    private const int OldLimit = 512 * 1024;

    private static readonly LoadedImagesSpec s_limits = new();

    [Fact]
    public void Agent_accepts_the_most_names_each_with_an_upload_and_a_further_name_displaces_none()
    {
        var node = NodeOf("new", isOld: false);
        var stored = Enumerable.Range(1, LoadedImageNames.MaxNames).Select(number => Image(number, isStored: true, isUploading: true));

        var plan = Plan([Image(0, isStored: false, isUploading: true), .. stored], node);

        var request = plan.ListFor(node)!.ToRequest();
        request.Images.Count.ShouldBe(2 * LoadedImageNames.MaxNames);
        request.CalculateSize().ShouldBeLessThan(AgentMethods.MaxLoadRequest);
        var refused = plan.Images.Where(image => image.UploadRefusal is not null).ShouldHaveSingleItem();
        refused.Image.Spec.Content.ShouldBeNull();
        refused.UploadRefusal!.Message.ShouldStartWith("At most 2000 names");
    }

    [Fact]
    public void Old_agent_gets_a_list_that_it_accepts_with_all_its_pins_and_no_new_copy()
    {
        var pinned = Enumerable.Range(801, 200).ToArray();
        var old = NodeOf("old", isOld: true, pinned);
        var idle = NodeOf("idle", isOld: true);

        var plan = Plan(Stored(1000), old, idle, NodeOf("new", isOld: false));

        var request = plan.ListFor(old)!.ToRequest();
        request.CalculateSize().ShouldBeInRange(OldLimit - 2000, OldLimit);
        request.Images.Where(entry => entry.Keep).Select(entry => entry.Digest).ShouldBe(pinned.Select(DigestOf), ignoreOrder: true);
        var names = plan.ListFor(idle)!.ToRequest();
        names.CalculateSize().ShouldBeInRange(OldLimit - 2000, OldLimit);
        names.Images.ShouldAllBe(entry => !entry.Keep);

        var everywhere = request.Images.Select(entry => entry.Name)
            .Intersect(names.Images.Select(entry => entry.Name), StringComparer.Ordinal);
        plan.Images.Where(image => image.OmittedOn is null).Select(image => image.Name).ShouldBe(everywhere, ignoreOrder: true);
        var status = LoadStatusReport.Of(plan.Images[^1], null, [], null, DateTimeOffset.UnixEpoch);
        status.Find(LoadedImageStatus.Degraded)!.Reason.ShouldBe(LoadedImageReasons.NameUnconfirmed);
    }

    [Fact]
    public void Old_agent_keeps_its_list_if_its_pins_alone_are_too_many()
    {
        var old = NodeOf("old", isOld: true, [.. Enumerable.Range(1, 1000)]);

        var plan = Plan(Stored(1000), old);

        plan.ListFor(old).ShouldBeNull();
        plan.Images.ShouldAllBe(image => image.OmittedOn == old);
    }

    [Theory]
    [InlineData(400, null)]
    [InlineData(1000, "Agents of 0.4.0 accept no more names. Complete the rollout of newer agents, or unload images")]
    public void Old_agents_take_uploads_while_their_list_fits(int count, string? refusal)
    {
        var plan = Plan([.. Stored(count), Image(0, isStored: false, isUploading: true)], NodeOf("old", isOld: true));

        (plan.Images[^1].UploadRefusal?.Message).ShouldBe(refusal);
    }

    private static LoadPlan Plan(IEnumerable<LoadedImage> images, params LoadNode[] nodes) =>
        new(images, nodes, new LoadAdmission([s_limits], []), last: null);

    private static string DigestOf(int number) => $"sha256:{number:x64}";

    private static IEnumerable<LoadedImage> Stored(int count) =>
        Enumerable.Range(1, count).Select(number => Image(number, isStored: true, isUploading: false));

    private static LoadedImage Image(int number, bool isStored, bool isUploading)
    {
        var content = new LoadedContent
        {
            Digest = DigestOf(number),
            MediaType = new string('m', 100),
            TargetSize = 1,
            Size = 1,
            Manifests = [.. Enumerable.Range(1, LoadedContent.MaxManifests).Select(DigestOf)],
            Platforms = ["linux/amd64"],
        };
        var image = LoadedImage.Of($"local.peili.invalid/{new string('a', 230)}:{number:d4}");
        return image with
        {
            Spec = image.Spec with
            {
                Content = isStored ? content : null,
                Upload = isUploading ? new LoadedUpload { Content = content, TokenDigest = DigestOf(number) } : null,
            },
        };
    }

    private static LoadNode NodeOf(string name, bool isOld, params int[] held)
    {
        var status = new LoadingStatus
        {
            MaxRequest = isOld ? 0 : AgentMethods.MaxLoadRequest,
            Copies = { held.Select(number => new LoadedCopy { Digest = DigestOf(number), State = CopyState.Held }) },
        };
        return new LoadNode(new Node { Metadata = new ObjectMeta { Name = name } }, s_limits, status);
    }
}
