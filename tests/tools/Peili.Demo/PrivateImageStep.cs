using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Upstream;

namespace Peili.Demo;

/// <summary>Shows that an outage does not open a private image, and that its pull secret still gets it.</summary>
internal sealed class PrivateImageStep(Cluster cluster, PushedImage image)
{
    private static readonly NetworkCredential s_secret = new("node", "secret");
    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Pushes a private image, and has the first node pull it with its secret.</summary>
    public static async Task<PrivateImageStep> PrepareAsync(Cluster cluster, CancellationToken cancellationToken)
    {
        var repository = $"{UpstreamRegistry.PrivateRepositories}ledger";
        var image = await cluster.PublishAsync(ImageRecipe.OneLayer(seed: 23, 1000), repository, "1.0", cancellationToken);
        var pull = await cluster.Nodes[0].Containerd.PullAsync(image.ByTag, s_secret, s_pullTimeout, cancellationToken);
        if (pull.Error is { } error)
        {
            throw new InvalidOperationException(error);
        }

        await cluster.WaitAnnouncedAsync(cluster.Nodes[0], image.References, [cluster.Nodes[1]], cancellationToken);
        return new PrivateImageStep(cluster, image);
    }

    /// <summary>Has the second node pull the image during the outage: first without the secret, and then with it.</summary>
    public async Task CheckAsync(Promises promises, CancellationToken cancellationToken)
    {
        var without = await PullAsync(secret: null, cancellationToken);
        var with = await PullAsync(s_secret, cancellationToken);
        promises.Check("without upstream, a private image was pulled with its secret", with.Error is { } error ? [error] : []);
        promises.Check("without upstream, that image was refused without its secret", without.Succeeded ? ["it was pulled"] : []);
    }

    private Task<PullResult> PullAsync(NetworkCredential? secret, CancellationToken cancellationToken) =>
        cluster.Nodes[1].Containerd.PullAsync(image.ByTag, secret, s_pullTimeout, cancellationToken);
}
