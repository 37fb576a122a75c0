using System.Net;

namespace Peili.Fetching.Tests;

/// <summary>The three nodes of a fault's script, and the steps that scripts are made of.</summary>
internal sealed class FaultScene(VirtualCluster cluster, TestImage image)
{
    /// <summary>Rates in bytes a second.</summary>
    public const double Trickle = 100e3;

    /// <summary>At this rate, half of a layer takes long enough to break something.</summary>
    public const double Watchable = 20e6;

    private Task<PullResult>? _pull;

    public VirtualCluster Cluster => cluster;

    public Blob Layer => image.Layers[0];

    public VirtualNode Puller => cluster.Nodes[0];

    public VirtualNode Holder => cluster.Nodes[1];

    public VirtualNode Other => cluster.Nodes[2];

    /// <summary>The pull that is measured. It begins when it is first needed.</summary>
    public Task<PullResult> Pull => _pull ??= Puller.PullWithRetriesAsync(image);

    public async Task HoldAsync(VirtualNode node, double rate = VirtualNode.LinkRate)
    {
        await node.HoldAsync(image);
        node.Sending.Rate = rate;
    }

    /// <summary>Begins the pull, and waits until it has half of the first layer.</summary>
    public Task PullHalfAsync()
    {
        _ = Pull;
        return Puller.WaitForHalfAsync(Layer);
    }

    public async Task PullHalfFromHolderAsync()
    {
        await HoldAsync(Holder, Watchable);
        await PullHalfAsync();
    }

    public async Task PullHalfFromBothAsync()
    {
        await HoldAsync(Other, Watchable);
        await PullHalfFromHolderAsync();
    }

    /// <summary>Makes the other node the origin of the image.</summary>
    public Task BeginOriginAsync()
    {
        cluster.Watch(Other.TryPullAsync(image));
        return cluster.WaitUntilAsync(() => Other.Containerd.FindIngest(Layer.Digest) is not null);
    }

    public async Task RefuseFromTheMiddleAsync(HttpStatusCode status)
    {
        await PullHalfFromHolderAsync();
        cluster.Registry.Refusal = status;
    }
}
