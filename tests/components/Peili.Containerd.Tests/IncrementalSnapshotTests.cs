using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.Containerd.Api;

namespace Peili.Containerd.Tests;

/// <summary>Snapshots that continue an earlier one, on manifests in a folder.</summary>
public sealed class IncrementalSnapshotTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("peili-snapshots-");
    private readonly ManifestGraph _manifests = new(NullLogger.Instance);
    private readonly ContentStore _store;

    public IncrementalSnapshotTests()
    {
        _root.CreateSubdirectory("blobs/sha256");
        _store = new ContentStore(_root.FullName);
    }

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public void New_image_allocates_about_the_same_among_3000_images_as_among_300()
    {
        var (few, many) = (MeasureNewImage(300), MeasureNewImage(3000));

        many.ShouldBeLessThan(2 * few);
    }

    [Fact]
    public void An_image_refers_to_a_deleted_layer_until_the_image_is_removed()
    {
        const string image = "registry.test/app:1";
        var layer = DigestOf("layer 1");
        var builder = new ImageStoreSnapshotBuilder();
        AddImage(builder, 1);
        var complete = builder.Build(_manifests, _store);

        builder = new ImageStoreSnapshotBuilder(complete);
        builder.Remove(layer);
        var withoutLayer = builder.Build(_manifests, _store);

        builder = new ImageStoreSnapshotBuilder(withoutLayer);
        builder.SetImage(image, null);
        var withoutImage = builder.Build(_manifests, _store);

        complete.ImagesReferringTo(layer).ShouldBe([image]);
        withoutLayer.ImagesReferringTo(layer).ShouldBe([image]);
        withoutLayer.ImagesOf(layer).ShouldBeEmpty();
        withoutImage.ImagesReferringTo(layer).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Any_sequence_of_changes_ends_like_a_full_list(int seed)
    {
        var random = new Random(seed);
        var layers = Enumerable.Range(0, 6).Select(number => DigestOf($"layer {number}")).ToArray();
        var documents = layers.Select(_ => Manifest(random.GetItems(layers, 3))).ToList();
        documents.AddRange([.. Enumerable.Range(0, 3).Select(at => Index(DigestOf(documents[at]), DigestOf(documents[at + 1])))]);
        var contents = documents.Distinct().ToDictionary(DigestOf);
        Digest[] targets = [.. contents.Keys], all = [.. layers, .. targets];
        var (blobs, images) = (new HashSet<Digest>(), new Dictionary<string, Digest>());
        var snapshot = ImageStoreSnapshot.Empty;
        for (var step = 0; step < 400; step++)
        {
            var builder = new ImageStoreSnapshotBuilder(snapshot);
            var (digest, name) = (all[random.Next(all.Length)], $"image{random.Next(5)}");
            if (random.Next(3) == 0)
            {
                blobs.Remove(digest);
                builder.Remove(digest);
            }
            else
            {
                blobs.Add(digest);
                Add(builder, contents.TryGetValue(digest, out var document) ? Write(document) : digest);
            }

            if (random.Next(6) == 0)
            {
                images.Remove(name);
                builder.SetImage(name, null);
            }
            else if (random.Next(3) == 0)
            {
                builder.SetImage(name, images[name] = targets[random.Next(targets.Length)]);
            }

            snapshot = builder.Build(_manifests, _store);

            var full = new ImageStoreSnapshotBuilder();
            blobs.ToList().ForEach(blob => Add(full, blob));
            images.ToList().ForEach(image => full.SetImage(image.Key, image.Value));
            snapshot.IsSameAs(full.Build(new ManifestGraph(NullLogger.Instance), _store)).ShouldBeTrue($"step {step}");
            snapshot.Digests.ShouldBe(blobs, ignoreOrder: true);
        }
    }

    private static Digest DigestOf(string text) => Digest.Of(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static string Describe(string mediaType, Digest digest) => $$"""{"mediaType":"{{mediaType}}","digest":"{{digest}}","size":1}""";

    private static string Manifest(Digest[] parts) =>
        $$"""
        {"schemaVersion":2,"mediaType":"{{MediaTypes.OciManifest}}","config":{{Describe("application/json", parts[0])}},
        "layers":[{{string.Join(',', parts.Skip(1).Select(layer => Describe("application/x-tar", layer)))}}]}
        """;

    private static string Index(Digest one, Digest other) =>
        $$"""
        {"schemaVersion":2,"mediaType":"{{MediaTypes.OciIndex}}",
        "manifests":[{{Describe(MediaTypes.OciManifest, one)}},{{Describe(MediaTypes.OciManifest, other)}}]}
        """;

    private static void Add(ImageStoreSnapshotBuilder builder, Digest digest) =>
        builder.Add(new Info { Digest = $"{digest}" }.ToByteArray());

    private Digest Write(string document)
    {
        var digest = DigestOf(document);
        File.WriteAllText(Path.Combine(_root.FullName, "blobs", "sha256", digest.Hex), document);
        return digest;
    }

    private void AddImage(ImageStoreSnapshotBuilder builder, int number)
    {
        Digest[] parts = [DigestOf($"config {number}"), DigestOf($"layer {number}")];
        var target = Write(Manifest(parts));
        Array.ForEach([target, .. parts], digest => Add(builder, digest));
        builder.SetImage($"registry.test/app:{number}", target);
    }

    private long MeasureNewImage(int images)
    {
        var builder = new ImageStoreSnapshotBuilder();
        for (var number = 0; number < images; number++)
        {
            AddImage(builder, number);
        }

        var earlier = builder.Build(_manifests, _store);
        var before = GC.GetAllocatedBytesForCurrentThread();
        builder = new ImageStoreSnapshotBuilder(earlier);
        AddImage(builder, images);
        var later = builder.Build(_manifests, _store);
        var changed = later.FindChangedBlobs(earlier);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        changed.Select(later.ImagesOf).ShouldAllBe(names => names.Single() == $"registry.test/app:{images}");
        changed.Count.ShouldBe(3);
        return allocated;
    }
}
