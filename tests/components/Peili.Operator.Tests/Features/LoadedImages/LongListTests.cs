using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.LoadedImages;

namespace Peili.Operator.Tests.Features.LoadedImages;

/// <summary>Plans with the most and the longest names.</summary>
public sealed class LongListTests
{
    private static readonly RegistryMirror s_mirror = new();

    [Fact]
    public void Agent_accepts_the_most_names_each_with_an_upload_and_a_further_name_displaces_none()
    {
        var node = new LoadNode(new Node { Metadata = new ObjectMeta { Name = "a" } }, s_mirror.Spec, new LoadingStatus());
        var stored = Enumerable.Range(1, LoadedImageNames.MaxNames).Select(number => Image(number, isStored: true));

        var plan = new LoadPlan([Image(0, isStored: false), .. stored], [node], new LoadAdmission([s_mirror], []), last: null);

        var request = plan.ListFor(node).ToRequest();
        request.Images.Count.ShouldBe(2 * LoadedImageNames.MaxNames);
        request.CalculateSize().ShouldBeLessThan(AgentMethods.MaxLoadRequest);
        var refused = plan.Images.Where(image => image.UploadRefusal is not null).ShouldHaveSingleItem();
        refused.Image.Spec.Content.ShouldBeNull();
        refused.UploadRefusal!.Message.ShouldStartWith("At most 2000 names");
    }

    private static string DigestOf(int number) => $"sha256:{number:x64}";

    private static LoadedImage Image(int number, bool isStored)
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
                Upload = new LoadedUpload { Content = content, TokenDigest = DigestOf(number) },
            },
        };
    }
}
