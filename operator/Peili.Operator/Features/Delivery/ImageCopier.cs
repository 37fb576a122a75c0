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
internal sealed class ImageCopier(
    ApiClient client, ClusterCache cache, SandboxImages sandboxes, FlavorCatalog flavors, OperatorOptions options) : IDisposable
{
    private const string Owner = "operator";
    private const int MaxSources = 3;

    private readonly SemaphoreSlim _cleaning = new(1);
    private bool _isClean;

    public PipeTarget TargetOf(Node node)
    {
        var mirror = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror ?? ""));
        var target = PipeTarget.Of(options.Namespace, Owner, node, mirror?.Spec, flavors) with { SandboxImages = sandboxes.Of(node) };
        var recorded = node.Metadata.Annotations?.GetValueOrDefault(OwnImages.SocketAnnotation);
        return mirror is null && recorded is not null ? target with { Socket = recorded } : target;
    }

    /// <summary>Carries out a plan, and returns the name of the node that had the images.</summary>
    /// <param name="node">The node that lacks the images.</param>
    /// <param name="plan">The images and their sources.</param>
    /// <param name="onAgentImage">Called when the node has the agent's image, which is the plan's first.</param>
    /// <param name="cancellationToken">Cancels the copy.</param>
    /// <exception cref="DeliveryException">The node cannot be reached, or no source has the images.</exception>
    public async Task<string> CopyAsync(Node node, DeliveryPlan plan, Func<Task> onAgentImage, CancellationToken cancellationToken)
    {
        if (plan.Sources.Count == 0 && (plan.Own is null || plan.Images[0].Digest.Length == 0))
        {
            throw NoSource(node, plan);
        }

        await DeleteLeftoversOnceAsync(cancellationToken);

        // The node itself comes first: an earlier attempt may have ended after the copy.
        Node[] sources = [node, .. plan.Sources.Shuffle().Take(MaxSources)];

        // A pod takes a second to start, so that of the first peer starts beside the node's own.
        await using var own = Open(node);
        await using var firstPeer = sources.Length > 1 ? Open(sources[1]) : null;
        PendingPipe?[] started = [own, firstPeer];
        var pipe = await own.Opened;
        var failure = NoSource(node, plan);
        foreach (var (index, source) in sources.Index())
        {
            try
            {
                await using var laterPeer = index < started.Length ? null : Open(source);
                var pending = laterPeer ?? started[index]!;
                await CopyAllAsync(source, await pending.Opened);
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

        PendingPipe Open(Node on) => new(client, TargetOf(on), cancellationToken);

        async Task CopyAllAsync(Node source, ContainerdPipe from)
        {
            var reader = new ImageReader(from);
            var importer = new ImageImporter(pipe, onSent: _ => { });
            await CopyAsync(plan.Images[0], source, reader, importer, cancellationToken);
            await onAgentImage();
            foreach (var image in plan.Images.Skip(1))
            {
                await CopyAsync(image, source, reader, importer, cancellationToken);
            }
        }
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
