using System.Net;
using Peili.NodeAgent.Features.Placing;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>A machine with a scripted containerd, and usually an agent.</summary>
internal sealed class VirtualNode : INodeLoad, IDisposable
{
    /// <summary>Bytes a second of a healthy link between nodes: 1 Gbit/s.</summary>
    public const double LinkRate = 125e6;

    private const int MaxAttempts = 3;

    /// <summary>kubelet's pause after a failed pull. It doubles with each further one.</summary>
    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromSeconds(10);

    private readonly VirtualCluster _cluster;
    private readonly List<VirtualAgent> _runs = [];

    public VirtualNode(VirtualCluster cluster, int number, string zone)
    {
        _cluster = cluster;
        Name = $"node{number}";
        Zone = zone;
        Address = new IPEndPoint(new IPAddress([192, 0, 2, (byte)(number + 1)]), 29951);
        Store = new ScriptedStore(cluster, this);
        Containerd = new ScriptedContainerd(cluster, this);
        FromRegistry = new Link(cluster.Registry.RatePerNode);
        Loopback = new Route(cluster.Clock, [new Link(rate: 1e9, TimeSpan.FromMilliseconds(0.1))], () => false);
    }

    public string Name { get; }

    public string Zone { get; }

    public IPEndPoint Address { get; }

    public ScriptedStore Store { get; }

    public ScriptedContainerd Containerd { get; }

    /// <summary>The running agent; null if there is none.</summary>
    public VirtualAgent? Agent { get; private set; }

    public Link Sending { get; } = new(LinkRate, TimeSpan.FromMilliseconds(0.5));

    public Link Receiving { get; } = new(LinkRate);

    /// <summary>The part of its way from the registry that neither its peers nor their downloads share.</summary>
    public Link FromRegistry { get; }

    public Route Loopback { get; }

    /// <summary>While true, all its packets are lost.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Returns true for those of its agent's requests whose connections get no packet through.</summary>
    public Func<HttpRequestMessage, bool> IsStarved { get; set; } = _ => false;

    /// <summary>While true, its agent responds to no other agent. Its containerd still reaches the registry.</summary>
    public bool IsAgentHung { get; set; }

    /// <summary>The time that its agent waits for a CPU before it handles a request. A datagram takes a quarter of it.</summary>
    public TimeSpan Lateness { get; set; }

    public double Slowdown { get; set; } = 1;

    public Func<long> BeginLinkCount()
    {
        var before = Receiving.Bytes;
        return () => Receiving.Bytes - before;
    }

    public void StartAgent()
    {
        Agent = new VirtualAgent(_cluster, this);
        _runs.Add(Agent);
        Agent.Start();
    }

    public void KillAgent()
    {
        var killed = Agent;
        Agent = null;
        killed?.Kill();
    }

    /// <summary>Gives the node an image, and waits until the trackers know.</summary>
    public Task HoldAsync(TestImage image, double announcementSeconds = 1)
    {
        image.Blobs.ToList().ForEach(Store.Add);
        return _cluster.WaitAsync(announcementSeconds);
    }

    /// <summary>Waits until the node has received half of a blob.</summary>
    public Task WaitForHalfAsync(Blob blob) => _cluster.WaitUntilAsync(() => Containerd.ReceivedOf(blob) >= blob.Length / 2);

    /// <summary>Pulls an image. The first attempt must succeed.</summary>
    public async Task<PullResult> PullAsync(TestImage image)
    {
        var pull = await PullWithRetriesAsync(image);
        pull.Errors.ShouldBeEmpty();
        return pull;
    }

    /// <summary>Pulls an image as kubelet does, and fails the test after the third failed attempt.</summary>
    public async Task<PullResult> PullWithRetriesAsync(TestImage image)
    {
        var start = _cluster.Clock.GetTimestamp();
        List<string> errors = [];
        while (await TryPullAsync(image) is { } error)
        {
            errors.Add(error);
            errors.Count.ShouldBeLessThan(MaxAttempts, $"{Name} cannot pull: {error}");
            await _cluster.Clock.DelayAsync(s_firstBackoff * (1 << (errors.Count - 1)));
        }

        return new PullResult(_cluster.Clock.GetElapsedTime(start), errors);
    }

    /// <summary>Has the agent fetch the first layer, as staging does. Returns true if it was stored.</summary>
    public async Task<bool> StageAsync(TestImage image, CancellationTokenSource? cancellation = null)
    {
        var sender = await Agent!.Get<PeerBlobs>().StoreAsync(
            image.RequestFor(image.Manifest), image.Layers[0].Descriptor, lease: null, cancellation?.Token ?? CancellationToken.None);
        Store.Has(image.Layers[0]).ShouldBe(sender is not null);
        return sender is not null;
    }

    /// <summary>Makes one attempt. Returns the error; null on success.</summary>
    public async Task<string?> TryPullAsync(TestImage image, TimeSpan? cancelAfter = null)
    {
        _cluster.Trace(Name, $"containerd: pulling {image.Repository}");
        using var client = new CancellationTokenSource(cancelAfter ?? Timeout.InfiniteTimeSpan, _cluster.Clock);
        using var pull = new ScriptedPull(_cluster, this, image, client.Token);
        var error = await pull.RunAsync();
        _cluster.Trace(Name, $"containerd: {error ?? "pulled"}");
        return error;
    }

    public void Dispose()
    {
        _runs.ForEach(agent => agent.Dispose());
        Store.Dispose();
        Containerd.Dispose();
    }
}
