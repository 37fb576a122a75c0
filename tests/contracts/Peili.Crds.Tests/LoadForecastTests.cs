using Peili.Kubernetes.Models;
using Peili.Oci;

namespace Peili.Crds.Tests;

public sealed class LoadForecastTests
{
    private const long Gibibyte = 1L << 30;

    [Fact]
    public void Shared_blob_counts_once_and_replaced_or_forbidden_content_not_at_all()
    {
        LoadedImage[] existing =
        [
            Stored("a.test/kept:1", ContentOf(1, 100)),
            Stored("a.test/old:1", ContentOf(2) with { Blobs = [] }),
            Stored("a.test/replaced:1", ContentOf(3, 101)),
            Stored("forbidden.test/app:1", ContentOf(4)),
        ];
        var loading = new Dictionary<string, LoadedContent>(StringComparer.Ordinal)
        {
            ["a.test/replaced:1"] = ContentOf(5, 100),
            ["a.test/same-as-old:1"] = ContentOf(2),
        };
        RegistryMirror[] mirrors = [Mirror("small", "3Gi", "a.test"), Mirror("exact", "4Gi", "a.test"), Mirror("other", "1", "a.test/r")];

        var forecast = LoadForecast.Of(existing, loading, mirrors);

        forecast.Names.ShouldBe(5);
        forecast.Bytes.ShouldBe(4 * Gibibyte);
        forecast.TooSmall.ShouldHaveSingleItem().Key.Name.ShouldBe("small");
        forecast.SuggestedMaxSize.ShouldBe("5Gi");
    }

    [Fact]
    public void Image_with_too_many_blobs_lists_the_largest_and_counts_in_full()
    {
        var blobs = Enumerable.Range(1, 600).Select(number => BlobOf(number, size: number)).ToList();
        var content = ContentOf(1) with { Size = blobs.Sum(blob => blob.Size), Blobs = LoadedContent.ListBlobs(blobs) };
        var ledger = new BlobLedger();

        ledger.Add(content);

        content.Blobs.Min(blob => blob.Size).ShouldBe(600 - LoadedContent.MaxBlobs + 1);
        ledger.Bytes.ShouldBe(content.Size);
        ledger.Remove(content);
        ledger.Bytes.ShouldBe(0);
    }

    [Theory]
    [InlineData("a.test/app:1", true)]
    [InlineData("a.test/app@DIGEST", true)]
    [InlineData("a.test/app:1@DIGEST", false)]
    [InlineData("a.test/app@sha256:abc", false)]
    [InlineData("a.test/app", false)]
    public void Name_has_either_a_tag_or_a_digest(string name, bool isValid) =>
        LoadedImageNames.IsValid(name.Replace("DIGEST", $"sha256:{1:x64}", StringComparison.Ordinal)).ShouldBe(isValid);

    private static Descriptor BlobOf(int number, long size) => new("", Digest.ParseOrNull($"sha256:{number:x64}")!.Value, size);

    /// <summary>An image whose blobs have a gibibyte each. The first is its own.</summary>
    private static LoadedContent ContentOf(params int[] blobs) => new()
    {
        Digest = $"sha256:{blobs[0]:x64}",
        MediaType = "manifest",
        TargetSize = 1,
        Size = blobs.Length * Gibibyte,
        Blobs = LoadedContent.ListBlobs(blobs.Select(number => BlobOf(number, Gibibyte))),
    };

    private static LoadedImage Stored(string name, LoadedContent content) =>
        new() { Spec = new LoadedImageSpec { Image = name, Content = content } };

    private static RegistryMirror Mirror(string name, string maxSize, string prefix) => new()
    {
        Metadata = new ObjectMeta { Name = name },
        Spec = new RegistryMirrorSpec { LoadedImages = new LoadedImagesSpec { MaxSize = maxSize, Prefixes = [prefix] } },
    };
}
