using System.Globalization;
using System.Runtime.InteropServices;
using Peili.Bench.Results;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Daemon;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.Reporting;

namespace Peili.Bench.Large;

/// <summary>What the settings that <c>check</c> recommends are worth: pulls of an image of real files, the .NET SDK, over a link without limit, by nodes that differ in them.</summary>
internal static class UnpackMeasurement
{
    private const int Layers = 12;
    private const int Rounds = 5;
    private const int AtOnce = 4;

    public static async Task<IReadOnlyList<Figure>> RunAsync(ContainerdRelease release, Screen screen, CancellationToken cancellationToken)
    {
        var version = ContainerdInstallation.Find(release).Version;
        var number = ReleaseNumber.TryParse(version, out var parsed) ? parsed : throw new InvalidOperationException($"containerd {version} has no release number");
        var programs = GzipProgram.Of(number);
        List<(GzipProgram? Program, int Unpacks)> kinds = [(null, 1), .. programs.Select(program => (program, 1))];
        if (number.HasParallelUnpack)
        {
            kinds.AddRange([(null, AtOnce), (programs[0], AtOnce)]);
        }
        else
        {
            screen.Line($"containerd {version} unpacks one layer at a time; for several, name 2.2 or newer by PEILI_CONTAINERD and add --containerd 2.1");
        }

        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 0 }, cancellationToken);
        var recipe = RecipeOfSdk();
        var image = await cluster.PublishAsync(recipe, "large/sdk", "v1", cancellationToken);
        screen.Step($"containerd {version} unpacks {recipe.Layers.Sum(layer => layer.Files.Count)} files, {recipe.Layers.Sum(layer => layer.Size) / 1_000_000} MB in {Layers} gzip layers");
        foreach (var (program, unpacks) in kinds)
        {
            var others = programs.Where(other => other != program).ToDictionary(other => other.Switch, _ => "1", StringComparer.Ordinal);
            await cluster.AddNodeAsync(new NodeOptions { Containerd = release, Settings = new ContainerdSettings { Environment = others, ConcurrentUnpacks = unpacks } }, cancellationToken);
        }

        var seconds = cluster.Nodes.ToDictionary(node => node, _ => new List<double>());
        foreach (var node in Enumerable.Repeat(cluster.Nodes, Rounds).SelectMany(nodes => nodes))
        {
            seconds[node].Add(await PullAsync(node, image, cancellationToken));
        }

        var plain = seconds[cluster.Nodes[0]].Median();
        var key = string.Create(CultureInfo.InvariantCulture, $"large.unpack.containerd{number.Major}.{number.Minor}");
        return
        [
            new($"{key}.s", "a pull with containerd's own gzip, one layer at a time", plain, "s"),
            .. kinds.Zip(cluster.Nodes, (kind, node) => new Figure(
                $"{key}.{kind.Program?.Name ?? "own"}.{kind.Unpacks}", $"with {kind.Program?.Name ?? "its own"}, {kind.Unpacks} at a time / that", seconds[node].Median() / plain, "x")).Skip(1),
        ];
    }

    /// <summary>Leaves neither layers nor unwritten data to the next pull.</summary>
    private static async Task<double> PullAsync(ClusterNode node, PushedImage image, CancellationToken cancellationToken)
    {
        var pull = await node.Containerd.PullAsync(image.ByTag, cancellationToken: cancellationToken);
        if (pull.Error is { } error)
        {
            throw new InvalidOperationException($"{node.Name} could not pull {image.ByTag}: {error}");
        }

        await node.Containerd.RemoveImageAsync(image.ByTag, cancellationToken);
        (await node.Machine.RunAsync("sync", [], cancellationToken)).OutputOrThrow("sync");
        return pull.Elapsed.TotalSeconds;
    }

    public static ImageRecipe RecipeOfSdk()
    {
        var root = new DirectoryInfo(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
        var files = root.EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint })
            .OrderBy(file => file.FullName, StringComparer.Ordinal).ToList();
        var layers = files.Chunk((files.Count / Layers) + 1).Select(part => new LayerRecipe(part.Sum(file => file.Length))
        {
            Gzip = true,
            Files = [.. part.Select(file => new ImageFile(Path.GetRelativePath(root.FullName, file.FullName), file.FullName))],
        });
        return new ImageRecipe { Seed = 0, Layers = [.. layers] };
    }
}
