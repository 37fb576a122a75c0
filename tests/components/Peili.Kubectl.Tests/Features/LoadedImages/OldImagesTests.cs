using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.LoadedImages;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class OldImagesTests
{
    private const string Manifest = "sha256:2222222222222222222222222222222222222222222222222222222222222222";

    [Theory]
    [InlineData("2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z")]
    [InlineData("2026-01-03T00:00:00Z", "2026-01-03T00:00:00Z")]
    [InlineData("yesterday", "2026-01-02T00:00:00Z")]
    public void Last_load_is_the_later_of_the_annotation_and_the_last_write_to_the_spec(string annotation, string expected)
    {
        var json = $$"""
            {
              "metadata": {
                "creationTimestamp": "2025-01-01T00:00:00Z",
                "annotations": { "peili.dev/loaded-at": "{{annotation}}" },
                "managedFields": [
                  { "time": "2026-01-02T00:00:00Z", "fieldsV1": { "f:spec": {} } },
                  { "time": "2026-02-01T00:00:00Z", "fieldsV1": { "f:status": {} } }
                ]
              }
            }
            """;

        var time = OldImages.LastLoadOf(JsonSerializer.Deserialize(json, CrdJson.Default.LoadedImage)!);

        LoadedImage.FormatLoadedAt(time!.Value).ShouldBe(expected);
    }

    [Theory]
    [InlineData("""{"ephemeralContainers": [{"image": "app"}]}""", true)]
    [InlineData("""{"volumes": [{"image": {"reference": "app"}}]}""", true)]
    [InlineData($$"""{"image": "app:other@{{Manifest}}"}""", true)]
    [InlineData("""{"env": [{"name": "SIDECAR", "value": "app:latest"}]}""", true)]
    [InlineData("""{"args": ["--sidecar=docker.io/library/app"]}""", true)]
    [InlineData("""{"containers": [{"name": "app", "image": "app:2"}]}""", false)]
    [InlineData($$"""{"image": "other@{{Manifest}}"}""", false)]
    public void Any_field_of_a_spec_can_name_an_image(string spec, bool isUsed)
    {
        var content =
            new LoadedContent { Digest = $"sha256:{1:x64}", MediaType = "index", TargetSize = 1, Size = 1, Manifests = [Manifest] };
        var image = new LoadedImage { Spec = new LoadedImageSpec { Image = "docker.io/library/app:latest", Content = content } };
        var mentions = new ImageMentions([image]);
        var json = $$"""{"metadata": {"namespace": "shop", "name": "cart"}, "spec": {{spec}} }""";

        mentions.Add("Thing", JsonSerializer.Deserialize(json, WorkloadJson.Default.WorkloadObject)!);

        mentions.FindUser(image).ShouldBe(isUsed ? "Thing shop/cart" : null);
    }
}
