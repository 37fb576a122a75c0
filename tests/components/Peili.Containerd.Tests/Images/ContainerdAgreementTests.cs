using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Peili.Containerd.Cri;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests.Images;

/// <summary>Draws names and indexes, lets a real containerd pull them by CRI, and compares the outcome with Peili's prediction.</summary>
[Tier(Tier.E2E)]
public sealed class ContainerdAgreementTests
{
    private const int Seed = 70;

    private static readonly string[] s_registries =
    [
        "", "", "", "docker.io/", "index.docker.io/", "registry.test/", "Registry.Test:5000/", "localhost/", "localhost:5000/", "host:1/",
        "127.0.0.2:5000/", "[::1]:5000/", "my_host.test/", "my_host:5000/", "Upper/", "-a.test/", "a..test/", "a.test:/", "a.test:x/", "/",
    ];

    private static readonly string[] s_repositories =
    [
        "app", "app", "team/app", "library/app", "my.org/app", "library/my.org/app", "localhost", "a__b/c--d", "docker.io/app",
        "a___b", "a..b", "App", "app/", "a//b", "-a", "a b", "",
    ];

    private static readonly string[] s_tags =
        ["", "", "", ":1", ":5000", ":_V1.0-rc", ":" + new string('t', 128), ":" + new string('t', 129), ":", ":.1"];

    private static readonly string[] s_digests =
        ["", "", "", "", "@sha256:" + new string('a', 64), "@sha256:" + new string('b', 64), "@sha256:" + new string('A', 64), "@"];

    /// <summary>Each is <c>os/architecture/variant</c>. None has 32 bits, about which containerd's two ways to pull disagree.</summary>
    private static readonly string[] s_platforms =
    [
        "linux/amd64/", "linux/amd64/v1", "linux/amd64/v2", "linux/amd64/v3", "linux/x86_64/", "Linux/X86-64/", "/amd64/", "linux/arm64/",
        "linux/aarch64/8", "linux/arm64/v8", "linux/arm64/v9", "windows/amd64/", "windows/arm64/", "unknown/unknown/", "linux/s390x/",
    ];

    [Theory]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public async Task A_name_means_what_it_means_to_containerd(string release)
    {
        await using var containerd = await ContainerdProcess.StartWithCriAsync(release);
        await using var registry = await RecordingRegistry.StartAsync(containerd);
        using var cri = new CriClient(containerd.Socket);
        var random = new Random(Seed);
        var validNames = 0;
        for (var round = 0; round < 600; round++)
        {
            var text = Draw(random, s_registries) + Draw(random, s_repositories) + Draw(random, s_tags) + Draw(random, s_digests);

            var failure = await Should.ThrowAsync<RpcException>(() => cri.PullImageAsync(text));

            var asked = registry.TakeMisses().Select(miss => miss.Registry + miss.Path).FirstOrDefault();
            var image = ImageReference.ParseOrNull(text);
            var reference = image?.Digest?.ToString() ?? image?.Tag;
            var expected = image is null ? null : $"{image.Registry}/v2/{image.Repository}/manifests/{reference}";
            asked.ShouldBe(expected, $"\"{text}\": {failure.Status.Detail}");
            if (image is not null)
            {
                failure.Status.Detail.ShouldContain($"image \"{image}\"", Case.Sensitive);
                validNames++;
            }
        }

        validNames.ShouldBeGreaterThan(100);
    }

    [Theory]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public async Task The_walk_ends_at_the_image_that_containerd_runs(string release)
    {
        await using var containerd = await ContainerdProcess.StartWithCriAsync(release);
        await using var registry = await RecordingRegistry.StartAsync(containerd);
        using var cri = new CriClient(containerd.Socket);
        var random = new Random(Seed);
        var knownIds = new HashSet<string>(StringComparer.Ordinal);
        for (var round = 0; round < 60; round++)
        {
            var index = DrawIndex(random, registry, depth: 2);

            var image = $"registry.test/app@{index.Digest}";
            var failure = await Record.ExceptionAsync(() => cri.PullImageAsync(image, TestContext.Current.CancellationToken));

            // CRI records the ID of the image that it has chosen, also if it then fails to compute the size of a nested index.
            var names = (await containerd.CtrAsync("images", "list", "--quiet")).Split('\n');
            var chosenId = names.SingleOrDefault(name => Digest.TryParse(name, out _) && !knownIds.Contains(name));
            var context = $"round {round}: {Encoding.UTF8.GetString(registry.Read(index.Digest))}: {failure?.Message}";
            chosenId.ShouldBe(PredictImageId(index, registry)?.ToString(), context);
            if (chosenId is not null)
            {
                knownIds.Add(chosenId);
            }
        }

        knownIds.Count.ShouldBeInRange(15, 55);
    }

    private static Digest? PredictImageId(Descriptor index, RecordingRegistry registry)
    {
        var manifests = ImageWalk.FindManifests(index, Platform.Node, blob => ManifestDocument.Parse(registry.Read(blob.Digest)));
        if (manifests.SingleOrDefault() is not { Document.Config: { } config } manifest)
        {
            return null;
        }

        return manifest.Fits(Platform.Node, ImageConfig.Parse(registry.Read(config.Digest))) ? config.Digest : null;
    }

    private static T Draw<T>(Random random, T[] choices) => choices[random.Next(choices.Length)];

    private static JsonObject ToJson(Descriptor blob) =>
        new() { ["mediaType"] = blob.MediaType, ["digest"] = blob.Digest.ToString(), ["size"] = blob.Size };

    private static JsonObject ToJson(string platform)
    {
        var parts = platform.Split('/');
        return new JsonObject { ["os"] = parts[0], ["architecture"] = parts[1], ["variant"] = parts[2] };
    }

    private static Descriptor DrawIndex(Random random, RecordingRegistry registry, int depth)
    {
        var entries = new JsonArray();
        for (var count = random.Next(1, 7); count > 0; count--)
        {
            var platform = Draw(random, s_platforms);
            var isNested = depth > 0 && random.Next(6) == 0;
            var entry = ToJson(isNested ? DrawIndex(random, registry, depth - 1) : DrawImage(random, registry, platform));
            if (random.Next(5) > 0)
            {
                entry["platform"] = ToJson(platform);
            }

            entries.Add(entry);
        }

        var index = new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = MediaTypes.OciIndex, ["manifests"] = entries };
        return registry.Add(MediaTypes.OciIndex, index);
    }

    private static Descriptor DrawImage(Random random, RecordingRegistry registry, string platform)
    {
        var config = ToJson(platform);

        // Only containerd 2 reads the variant of a config.
        config.Remove("variant");
        config["author"] = $"{random.NextInt64():x}";
        config["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = new JsonArray() };
        var manifest = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = MediaTypes.OciManifest,
            ["config"] = ToJson(registry.Add("application/vnd.oci.image.config.v1+json", config)),
            ["layers"] = new JsonArray(),
        };
        return registry.Add(MediaTypes.OciManifest, manifest);
    }
}
