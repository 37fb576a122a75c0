using System.Text;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>An image of the simulated registry.</summary>
internal sealed class TestImage
{
    public const string Registry = "registry.test";

    private const int ConfigSize = 2000;

    /// <summary>Every blob is a slice of these bytes, so the digests do not depend on the order of the tests.</summary>
    private static readonly byte[] s_noise = CreateNoise(401_000_000);
    private static readonly Dictionary<(string, int), TestImage> s_images = [];

    private TestImage(int[] layerSizes, int number)
    {
        Repository = $"team/app{number}";
        var start = (number * 1000) + layerSizes.Length;
        Config = CreateBlob(start, ConfigSize);
        Layers = [.. layerSizes.Select((size, index) => CreateBlob(start + index, size))];
        var manifest = $$"""
            {"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json","config":{"digest":"{{Config.Digest}}"},"layers":[]}
            """;
        Manifest = new Blob(Encoding.UTF8.GetBytes(manifest), ContentKind.Manifest);
    }

    public string Repository { get; }

    public Blob Manifest { get; }

    public Blob Config { get; }

    public IReadOnlyList<Blob> Layers { get; }

    public IEnumerable<Blob> Blobs => [Manifest, Config, .. Layers];

    public long Size => Blobs.Sum(blob => (long)blob.Length);

    /// <summary>Returns the image of a shape. Images with different numbers share nothing.</summary>
    public static TestImage Of(int layers, int layerSize, int number = 0) => Of([.. Enumerable.Repeat(layerSize, layers)], number);

    public static TestImage Of(int[] layerSizes, int number = 0)
    {
        var key = (string.Join(' ', layerSizes), number);
        return s_images[key] = s_images.GetValueOrDefault(key) ?? new TestImage(layerSizes, number);
    }

    public static Blob Find(Digest digest) => s_images.Values.SelectMany(image => image.Blobs).First(blob => blob.Digest == digest);

    public ContentRequest RequestFor(Blob blob) =>
        new(new RegistryPath(Repository, blob.Kind, new RegistryReference(blob.Digest, null)), Registry);

    private static Blob CreateBlob(int offset, int size) => new(s_noise.AsMemory(offset, size), ContentKind.Blob);

    private static byte[] CreateNoise(int length)
    {
        var noise = new byte[length];
        var random = new Random(1);
        foreach (ref var word in System.Runtime.InteropServices.MemoryMarshal.Cast<byte, int>(noise.AsSpan()))
        {
            word = random.Next();
        }

        return noise;
    }
}
