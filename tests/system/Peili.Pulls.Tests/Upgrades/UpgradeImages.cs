using System.Net;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Upstream;
using Peili.Pulls.Tests.Features.ImageSets;

namespace Peili.Pulls.Tests.Upgrades;

/// <summary>The images that a node has before its upgrade. Recordings depend on their names and sizes, but not on their content.</summary>
/// <param name="Public">Pulled without credentials. The agent keeps its layers.</param>
/// <param name="Private">Pulled with <see cref="Owner"/>. The agent keeps its layers.</param>
/// <param name="Staged">Staged for an ImageSet.</param>
/// <param name="Loaded">Kept as a copy of a loaded image.</param>
public sealed record UpgradeImages(PushedImage Public, PushedImage Private, PushedImage Staged, PushedImage Loaded)
{
    /// <summary>The credentials of the registry's private repositories.</summary>
    public static NetworkCredential Owner { get; } = new("node", "secret");

    public IReadOnlyList<PushedImage> All => [Public, Private, Staged, Loaded];

    public IReadOnlyList<PushedImage> Pulled => [Public, Private];

    public static async Task<UpgradeImages> PublishAsync(MirroredCluster nodes, CancellationToken cancellationToken)
    {
        return new UpgradeImages(
            await PublishAsync("team/public", layers: 2),
            await PublishAsync($"{UpstreamRegistry.PrivateRepositories}app", layers: 1),
            await PublishAsync("team/staged", layers: 2),
            await PublishAsync("team/loaded", layers: 1));

        Task<PushedImage> PublishAsync(string repository, int layers)
        {
            var layer = new LayerRecipe(100_000);
            var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = [.. Enumerable.Repeat(layer, layers)] };
            return nodes.Cluster.PublishAsync(recipe, repository, "v1", cancellationToken);
        }
    }

    /// <summary>Returns the hexadecimal digests of all blobs and snapshots, by placeholders such as <c>{team/staged.layer2}</c>.</summary>
    public async Task<IReadOnlyDictionary<string, string>> ListDigestsAsync()
    {
        Dictionary<string, string> digests = new(StringComparer.Ordinal);
        foreach (var (image, _, repository, _) in All)
        {
            digests[$"{{{repository}.manifest}}"] = image.Root.Hex;
            digests[$"{{{repository}.config}}"] = image.Platforms[0].Config.Hex;
            foreach (var (index, layer) in image.Layers.Index())
            {
                digests[$"{{{repository}.layer{index + 1}}}"] = layer.Hex;
            }

            // The first snapshot has the digest of the first layer, which is not compressed.
            var chainIds = await Snapshots.ChainIdsAsync(image);
            foreach (var (index, chainId) in chainIds.Index().Skip(1))
            {
                digests[$"{{{repository}.snapshot{index + 1}}}"] = chainId["sha256:".Length..];
            }
        }

        return digests;
    }
}
