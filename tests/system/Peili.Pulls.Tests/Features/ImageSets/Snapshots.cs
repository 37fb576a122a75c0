using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>Compares a node's snapshots with the layers of an image, without the agent's code.</summary>
internal static class Snapshots
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>Checks that each committed snapshot of the image has exactly the files of its layer. Returns their number.</summary>
    public static async Task<int> VerifyAsync(ClusterNode node, BuiltImage image)
    {
        var listed = await ListAsync(node);
        var committed = (await ChainIdsAsync(image))
            .Where(id => Array.Exists(listed, line => line.StartsWith(id, StringComparison.Ordinal))).ToList();
        if (committed.Count == 0)
        {
            return 0;
        }

        // The mount has the lowest layer last.
        var view = JsonNode.Parse(await CtrAsync(node, "snapshots", "view", "--mounts", "test-view", committed[^1]))![0]!;
        var lower = view["Options"]!.AsArray().Select(option => (string)option!)
            .FirstOrDefault(option => option.StartsWith("lowerdir=", StringComparison.Ordinal));
        var directories = (lower?["lowerdir=".Length..] ?? (string)view["Source"]!).Split(':').Reverse().ToList();
        directories.Count.ShouldBe(committed.Count);
        foreach (var (layer, directory) in image.Layers.Zip(directories))
        {
            await CompareAsync(image, layer, directory);
        }

        // Nothing holds the view, so the garbage collector may have been faster.
        await node.Containerd.RunCtrAsync(["snapshots", "rm", "test-view"], Cancelled);
        return committed.Count;
    }

    /// <summary>Returns a line for each snapshot: its key, parent and kind.</summary>
    public static async Task<string[]> ListAsync(ClusterNode node) =>
        (await CtrAsync(node, "snapshots", "ls")).Split('\n', StringSplitOptions.RemoveEmptyEntries)[1..];

    /// <summary>Returns the keys of the image's snapshots, lowest first.</summary>
    public static async Task<List<string>> ChainIdsAsync(BuiltImage image)
    {
        var config = image.Platforms.Single(built => built.Platform == ImageRecipe.OwnPlatform).Config;
        List<string> ids = [];
        var document = JsonNode.Parse(await File.ReadAllTextAsync(image.PathOf(config), Cancelled))!;
        foreach (var diffId in document["rootfs"]!["diff_ids"]!.AsArray())
        {
            ids.Add(ids.Count == 0
                ? (string)diffId!
                : $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes($"{ids[^1]} {diffId}")))}");
        }

        return ids;
    }

    private static async Task CompareAsync(BuiltImage image, BlobDescriptor layer, string directory)
    {
        await using var blob = File.OpenRead(image.PathOf(layer));
        await using var archive = new TarReader(
            layer.MediaType.EndsWith("gzip", StringComparison.Ordinal) ? new GZipStream(blob, CompressionMode.Decompress) : blob);
        var files = 0;
        for (; await archive.GetNextEntryAsync(cancellationToken: Cancelled) is { } entry; files++)
        {
            await using var file = File.OpenRead(Path.Combine(directory, entry.Name));
            (await SHA256.HashDataAsync(file, Cancelled)).ShouldBe(await SHA256.HashDataAsync(entry.DataStream!, Cancelled), entry.Name);
        }

        Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Length.ShouldBe(files);
    }

    private static async Task<string> CtrAsync(ClusterNode node, params string[] arguments) =>
        (await node.Containerd.RunCtrAsync(arguments, Cancelled)).OutputOrThrow($"ctr {string.Join(' ', arguments)}");
}
