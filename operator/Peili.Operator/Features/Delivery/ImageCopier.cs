using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Delivery.Images;
using Peili.Delivery.Pipes;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Oci;
using Peili.Operator.Cluster;
using Peili.Operator.Common;

namespace Peili.Operator.Features.Delivery;

/// <summary>
/// Copies images from one node's containerd to another's, through a pipe pod on each. That needs no running agent, and no pod network.
/// </summary>
internal sealed class ImageCopier(ApiClient client, ClusterCache cache, FlavorCatalog flavors, OperatorOptions options) : IDisposable
{
    private const string Owner = "operator";
    private const int MaxSources = 3;

    private readonly SemaphoreSlim _cleaning = new(1);
    private bool _isClean;

    public PipeTarget TargetOf(Node node)
    {
        var mirror = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror ?? ""));
        var target = PipeTarget.Of(options.Namespace, Owner, node, mirror?.Spec, flavors);
        var recorded = node.Metadata.Annotations?.GetValueOrDefault(OwnImages.SocketAnnotation);
        return mirror is null && recorded is not null ? target with { Socket = recorded } : target;
    }

    /// <summary>Carries out a plan, and returns the name of the node that had the images.</summary>
    /// <exception cref="DeliveryException">The node cannot be reached, or no source has the images.</exception>
    public async Task<string> CopyAsync(Node node, DeliveryPlan plan, CancellationToken cancellationToken)
    {
        if (plan.Sources.Count == 0 && (plan.Own is null || plan.Images[0].Digest.Length == 0))
        {
            throw NoSource(node, plan);
        }

        await DeleteLeftoversOnceAsync(cancellationToken);
        await using var pipe = await ContainerdPipe.OpenAsync(client, TargetOf(node), cancellationToken);
        var target = new ImageImporter(pipe, onSent: _ => { });
        var failure = NoSource(node, plan);

        // The node itself comes first: an earlier attempt may have ended after the copy.
        foreach (var source in plan.Sources.Shuffle().Take(MaxSources).Prepend(node))
        {
            try
            {
                await using var other = source == node ? null : await ContainerdPipe.OpenAsync(client, TargetOf(source), cancellationToken);
                foreach (var image in plan.Images)
                {
                    await CopyAsync(image, source, new ImageReader(other ?? pipe), target, cancellationToken);
                }
            }
            catch (DeliveryException exception)
            {
                failure = source == node ? failure : exception;
                continue;
            }

            if (plan.Own is not null)
            {
                await new InstalledImages(pipe).UnpinAllButAsync(plan.Own, cancellationToken);
            }

            return source.Name;
        }

        throw failure;
    }

    public void Dispose() => _cleaning.Dispose();

    private static DeliveryException NoSource(Node node, DeliveryPlan plan) => new(plan.Own is null
        ? $"no reachable {node.Architecture} node runs an agent of this image"
        : $"no reachable {node.Architecture} node has them. Run kubectl peili install again, with images for {node.Architecture}");

    private static async Task CopyAsync(
        WantedImage image, Node holder, ImageReader source, ImageImporter target, CancellationToken cancellationToken)
    {
        var content = await source.ResolveAsync(image.Name, Platform.Linux(holder.Architecture), cancellationToken);
        var wanted = Digest.ParseOrNull(image.Digest);
        if (content.Target.Digest != wanted && content.Config.Digest != wanted)
        {
            throw new DeliveryException($"{image.Name} on {holder.Name} is {content.Target.Digest} instead of {image.Digest}");
        }

        await target.ImportAsync(image.Name, content, source.ReadAsync, cancellationToken);
    }

    /// <summary>An earlier leader may have ended during a copy. That copy is still due, so this runs before the first one.</summary>
    private async Task DeleteLeftoversOnceAsync(CancellationToken cancellationToken)
    {
        await _cleaning.WaitAsync(cancellationToken);
        try
        {
            if (!_isClean)
            {
                await PipePod.DeleteLeftoversAsync(client, options.Namespace, Owner, cancellationToken);
                _isClean = true;
            }
        }
        finally
        {
            _cleaning.Release();
        }
    }
}
