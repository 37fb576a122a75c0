using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Images;

namespace Peili.Bench.Coverage;

/// <summary>
/// Thousands of small images of five layers, four of them shared. Of each twenty, ten are on two nodes, five on one, three on two
/// nodes without their own layer, and two on none.
/// </summary>
internal static class ManyImages
{
    private const string Oci = "application/vnd.oci.image";
    private const int SharedLayers = 4;

    public static string NameOf(int number) => $"registry.bench.test/team-{number % 40}/service-{number}:1.{number}.0";

    public static string VerdictOf(int number) => (number % 20) switch
    {
        < 10 => "Safe",
        < 15 => "OneCopy",
        _ => "Incomplete",
    };

    /// <summary>Writes the OCI archive of the images of a range that one of three nodes holds.</summary>
    public static async Task WriteArchiveAsync(string path, IEnumerable<int> numbers, int node, CancellationToken cancellationToken)
    {
        var files = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        files["oci-layout"] = """{"imageLayoutVersion":"1.0.0"}"""u8.ToArray();
        var manifests = new JsonArray();
        foreach (var number in numbers.Where(number => Holds(node, number)))
        {
            var layers = Enumerable.Range(0, SharedLayers).Select(layer => Add($"base {number % 7} {layer}", "layer.v1.tar"))
                .Append(Add($"application {number}", "layer.v1.tar", isPresent: number % 20 < 15)).ToArray();
            var digests = new JsonArray([.. layers.Select(layer => layer["digest"]!.DeepClone())]);
            var config = new JsonObject
            {
                ["os"] = "linux",
                ["architecture"] = ImageRecipe.OwnPlatform.Split('/')[1],
                ["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = digests },
            };
            var manifest = new JsonObject
            {
                ["schemaVersion"] = 2,
                ["mediaType"] = $"{Oci}.manifest.v1+json",
                ["config"] = Add(config.ToJsonString(), "config.v1+json"),
                ["layers"] = new JsonArray([.. layers]),
            };
            var entry = Add(manifest.ToJsonString(), "manifest.v1+json");
            entry["annotations"] = new JsonObject { ["io.containerd.image.name"] = NameOf(number) };
            manifests.Add(entry);
        }

        files["index.json"] = Encoding.UTF8.GetBytes(new JsonObject { ["schemaVersion"] = 2, ["manifests"] = manifests }.ToJsonString());
        await using var archive = new TarWriter(File.Create(path));
        foreach (var (name, bytes) in files)
        {
            await archive.WriteEntryAsync(
                new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(bytes) }, cancellationToken);
        }

        JsonObject Add(string content, string type, bool isPresent = true)
        {
            var bytes = Encoding.UTF8.GetBytes(content);
            var hex = Convert.ToHexStringLower(SHA256.HashData(bytes));
            if (isPresent)
            {
                files[$"blobs/sha256/{hex}"] = bytes;
            }

            return new JsonObject { ["mediaType"] = $"{Oci}.{type}", ["digest"] = $"sha256:{hex}", ["size"] = bytes.Length };
        }
    }

    private static bool Holds(int node, int number) => (number % 20) switch
    {
        < 10 or (>= 15 and < 18) => number % 3 != node,
        < 15 => number % 3 == node,
        _ => false,
    };
}
