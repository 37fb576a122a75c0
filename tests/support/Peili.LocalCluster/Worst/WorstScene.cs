using Peili.LocalCluster.Images;
using Peili.LocalCluster.Upstream;

namespace Peili.LocalCluster.Worst;

/// <summary>One pull on one node, and the means to break what is around it.</summary>
/// <param name="cluster">The nodes.</param>
/// <param name="image">What is pulled.</param>
/// <param name="cancellationToken">Gives up.</param>
public sealed class WorstScene(Cluster cluster, PushedImage image, CancellationToken cancellationToken)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Stack<Func<Task>> _mending = [];
    private readonly List<Task> _others = [];

    public CancellationToken Token => cancellationToken;

    /// <summary>The node whose pull counts.</summary>
    public ClusterNode Puller => cluster.Nodes[0];

    /// <summary>One that may have the image.</summary>
    public ClusterNode Holder => cluster.Nodes[1];

    /// <summary>Another one.</summary>
    public ClusterNode Other => cluster.Nodes[2];

    /// <summary>Where the image comes from.</summary>
    public UpstreamRegistry Upstream => cluster.Upstream;

    /// <summary>The image's first layer.</summary>
    public BlobDescriptor Layer => image.Image.Layers[0];

    /// <summary>How to put right what was broken; done last in, first out.</summary>
    public void Mend(Func<Task> mendAsync) => _mending.Push(mendAsync);

    /// <summary>Has a node pull the image, and everybody know.</summary>
    public async Task HoldAsync(ClusterNode node)
    {
        var pull = await node.Containerd.PullAsync(image.ByTag, Patience, cancellationToken);
        if (pull.Error is { } error)
        {
            throw new InvalidOperationException($"{node.Name} cannot have the image: {error}");
        }

        await cluster.WaitAnnouncedAsync(node, image.Image, cancellationToken);
    }

    /// <summary>Has a node begin to pull the image, and waits until it downloads the first layer: only then is it an origin.</summary>
    public async Task BeginAsync(ClusterNode node)
    {
        _others.Add(node.Containerd.PullAsync(image.ByTag, Patience, CancellationToken.None));
        await UntilAsync(() => HasBegunLayer() || _others[^1].IsCompleted);

        bool HasBegunLayer() => node.Containerd.Content.Has(Layer)
            || node.Containerd.Content.ReadIngests().Any(ingest => ingest.Reference.Contains(Layer.Hex, StringComparison.Ordinal));
    }

    public async Task LimitSendingAsync(ClusterNode node, long? bits)
    {
        await node.Machine.LimitSendingAsync(bits, cancellationToken);
        Mend(() => node.Machine.LimitSendingAsync(null, CancellationToken.None));
    }

    /// <summary>Until the pull that counts has half of the first layer, or more.</summary>
    public Task WaitHalfAsync() => UntilAsync(() =>
        Puller.Containerd.Content.Has(Layer)
        || Puller.Containerd.Content.ReadIngests().Any(ingest => ingest.Reference.Contains(Layer.Hex, StringComparison.Ordinal) && ingest.Written >= Layer.Size / 2));

    /// <summary>Puts everything right.</summary>
    public async Task MendAsync()
    {
        while (_mending.TryPop(out var mendAsync))
        {
            await mendAsync();
        }

        await Task.WhenAll(_others);
        foreach (var node in cluster.Nodes.Where(node => !node.Agent.IsRunning))
        {
            await node.Agent.StartAsync(cancellationToken: CancellationToken.None);
        }
    }

    private Task UntilAsync(Func<bool> condition) =>
        new Poll(Patience, LookEvery).UntilAsync(condition, () => $"half of a layer on {Puller.Name}", cancellationToken);
}
