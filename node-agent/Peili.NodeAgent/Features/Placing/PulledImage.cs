using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>An image that containerd pulls, and whose layers it may have discarded or never fetched.</summary>
/// <param name="request">The request for its manifest.</param>
internal sealed class PulledImage(ContentRequest request) : WantedImage(new Backoff(s_retry, s_retry))
{
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(10);

    private volatile PlatformImage _own = PlatformImage.None;
    private volatile Exception? _failure;

    public ContentRequest Request => request;

    /// <summary>Its part for this node, as of the last <see cref="Update"/>.</summary>
    public PlatformImage Own => _own;

    public bool IsComplete => Own.Completeness == ImageCompleteness.Complete;

    /// <summary>The failure of the last attempt; null if there is none.</summary>
    public Exception? Failure { get => _failure; set => _failure = value; }

    /// <summary>Takes its state in a new snapshot. The failures of another manifest do not count.</summary>
    public void Update(PlatformImage own)
    {
        if (own.Manifest != Own.Manifest || own.Completeness != Own.Completeness)
        {
            Failure = null;
            Retry.Reset();
        }

        _own = own;
    }

    /// <summary>Returns the plan that fetches its absent layers under labels.</summary>
    public FetchPlan PlanFetch(ImageStoreSnapshot snapshot, ILayerKeeper keeper)
    {
        var own = Own;
        List<Descriptor> absent = [.. own.Layers.Where(layer => !snapshot.Contains(layer.Digest))];
        return new FetchPlan(Request, absent, new LabelHold(keeper, own.Manifest));
    }
}
