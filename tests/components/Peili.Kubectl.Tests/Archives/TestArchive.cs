using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Archives;

/// <summary>Reads the samples, and builds variants of them.</summary>
internal static class TestArchive
{
    public static string Sample(string name) => Checkout.PathOf("tests/components/Peili.Kubectl.Tests/Archives/Samples", $"{name}.tar");

    public static Dictionary<string, byte[]> FilesOf(string sample)
    {
        var files = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        using var reader = new TarReader(File.OpenRead(Sample(sample)));
        while (reader.GetNextEntry() is { } entry)
        {
            if (entry.DataStream is { } data)
            {
                files[entry.Name] = new byte[entry.Length];
                data.ReadExactly(files[entry.Name]);
            }
        }

        return files;
    }

    public static byte[] Pack(IEnumerable<KeyValuePair<string, byte[]>> files, params TarEntry[] others)
    {
        using var bytes = new MemoryStream();
        using (var writer = new TarWriter(bytes))
        {
            var entries = files.Select(
                file => new PaxTarEntry(TarEntryType.RegularFile, file.Key) { DataStream = new MemoryStream(file.Value) });
            foreach (var entry in entries.Concat(others))
            {
                writer.WriteEntry(entry);
            }
        }

        return bytes.ToArray();
    }

    /// <summary>As Docker 20.10 to 24 write it: a folder for each layer, and a link for a layer that occurs again.</summary>
    public static byte[] OldDocker(byte[] layer, string linkTarget = "../one/layer.tar", string architecture = "amd64")
    {
        var diffId = Digest.Compute(layer).ToString();
        var rootfs = new JsonObject { ["type"] = "layers", ["diff_ids"] = new JsonArray(diffId, diffId) };
        var config = Encoding.UTF8.GetBytes(
            new JsonObject { ["os"] = "linux", ["architecture"] = architecture, ["rootfs"] = rootfs }.ToJsonString());
        var configName = $"{Digest.Compute(config).Hex}.json";
        var manifest = $$"""[{"Config":"{{configName}}","RepoTags":["old:1"],"Layers":["one/layer.tar","two/layer.tar"]}]""";
        return Pack(
            [new(configName, config), new("one/layer.tar", layer), new("manifest.json", Encoding.UTF8.GetBytes(manifest))],
            new PaxTarEntry(TarEntryType.SymbolicLink, "two/layer.tar") { LinkName = linkTarget });
    }
}
