using Peili.LocalCluster.Images;
using Peili.Reporting;

namespace Peili.Demo.K3s;

/// <summary>Shows that an outage does not open a private image, and that its pull secret still gets it.</summary>
internal static class PrivateImageStep
{
    private const string Repository = "demo/ledger";
    private const string Image = $"{K3sRegistry.PrivateName}/{Repository}:1.0";
    private const string Secret = "ledger";

    /// <summary>Pushes the image, and has a pod on the first node pull it with its secret.</summary>
    internal static async Task PrepareAsync(K3sCluster cluster, CancellationToken cancellationToken)
    {
        const string login = $"--docker-username={K3sRegistry.User} --docker-password={K3sRegistry.Password}";
        await cluster.PublishAsync(ImageRecipe.OneLayer(seed: 23, 1000), K3sRegistry.PrivateName, Repository, cancellationToken);
        await cluster.KubectlAsync(
            $"create secret docker-registry {Secret} --docker-server={K3sRegistry.PrivateName} {login}", cancellationToken);
        await cluster.PullAsync(cluster.Nodes[0], Image, Secret, cancellationToken);
        await cluster.WaitForGrantAsync(Image, cancellationToken);
    }

    /// <summary>Has the second node pull the image in the outage: first without the secret, while the node lacks the image.</summary>
    /// <exception cref="InvalidOperationException">It was pulled without the secret, or not pulled with it.</exception>
    internal static async Task ShowAsync(K3sCluster cluster, Screen screen, CancellationToken cancellationToken)
    {
        var node = cluster.Nodes[1];
        if (await cluster.TryPullAsync(node, Image, secret: null, cancellationToken) is null)
        {
            throw new InvalidOperationException($"{node.Name} pulled the private image {Image} for a pod without its secret");
        }

        screen.Step($"a pod on {node.Name} without the pull secret was refused the private image");
        await cluster.PullAsync(node, Image, Secret, cancellationToken);
        screen.Step($"a pod on {node.Name} with the pull secret got it from other nodes");
    }
}
