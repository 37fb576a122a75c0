using Peili.Delivery;
using Peili.Delivery.Images;
using Peili.Delivery.Pipes;
using Peili.Flavors;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>Removes Peili's own images from nodes, and the notes of them from the Node objects.</summary>
internal static class ImageRemoval
{
    private const int MaxParallelNodes = 8;

    /// <summary>Returns false if a node keeps its images. That is reported, with the remedy.</summary>
    public static async Task<bool> RunAsync(
        ApiClient client, IReadOnlyList<PipeTarget> targets, Steps steps, CancellationToken cancellationToken)
    {
        var done = 0;
        var isComplete = true;
        steps.Progress.Say("removing the images from the nodes");
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelNodes, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(targets, options, async (target, token) =>
        {
            if (await TryRemoveAsync(client, target, token) is { } failure)
            {
                isComplete = false;
                var command = FlavorCatalog.BuiltIn.Detect(target.Node.Facts).Tools.RemoveImage;
                steps.Report($"warning: {failure}. Remove the images of {OwnImages.Prefix} on {target.Node.Name} with {command}");
            }

            await client.PatchAsync(CoreKinds.Node, target.Node.Key, OwnImages.MarkNode(tag: null, socket: null), token);
            steps.Progress.Count(Interlocked.Increment(ref done), targets.Count);
        });
        return isComplete;
    }

    private static async Task<string?> TryRemoveAsync(ApiClient client, PipeTarget target, CancellationToken cancellationToken)
    {
        if (target.Node.IsUnreachable)
        {
            return $"{target.Node.Name} is unreachable";
        }

        try
        {
            await using var pipe = await ContainerdPipe.OpenAsync(client, target, cancellationToken);
            await new InstalledImages(pipe).RemoveAllAsync(cancellationToken);
            return null;
        }
        catch (DeliveryException exception)
        {
            return exception.Message;
        }
    }
}
