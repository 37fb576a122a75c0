using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Blobs;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.TestSupport.Agent;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>One run of a node's agent: the real fetch engine, behind the few lines of the endpoints that concern blobs.</summary>
internal sealed class VirtualAgent : IDisposable
{
    /// <summary>Bytes a second at which a node hashes its own copy.</summary>
    private const double HashRate = 500e6;

    private readonly VirtualCluster _cluster;
    private readonly VirtualNode _node;
    private readonly ServiceProvider _services;
    private readonly CancellationTokenSource _killed = new();

    public VirtualAgent(VirtualCluster cluster, VirtualNode node)
    {
        _cluster = cluster;
        _node = node;
        Overlay = new VirtualOverlay(cluster, node);
        Probes = new ScriptedProbes(cluster);
        RegistryListener = new VirtualServer(AnswerContainerdAsync, cluster.Watch);
        PeerListener = new VirtualServer(AnswerPeerAsync, cluster.Watch);

        // The only registry is known, so its routes are never read.
        var known = new KnownRegistries(routes: null!);
        known.Add(TestImage.Registry);
        var services = new ServiceCollection()
            .AddLogging(logging => logging.SetMinimumLevel(LogLevel.Debug).AddProvider(new NodeLog(cluster, node.Name)))
            .AddSingleton(TestOptions.Default with { NodeName = node.Name, Relay = cluster.Relay })
            .AddSingleton(known)
            .AddSingleton<PeerBlobs>()
            .AddSingleton(new RegistryPolicy([], []))
            .AddSingleton<AgentMeters>()
            .AddSingleton<FailureTable>()
            .AddSingleton<TimeProvider>(cluster.Clock)
            .AddSingleton(new PeerClient(new PeerNetwork(this)))
            .AddSingleton<IOverlayHost>(Overlay)
            .AddSingleton<IRegistryHealth>(Probes)
            .AddSingleton<INodeLoad>(node)
            .AddSingleton<BeginLinkCount>(_ => node.BeginLinkCount())
            .AddSingleton<ILocalContainerd>(node.Containerd)
            .AddSingleton<ILocalContent>(node.Store);
        services.AddFetchEngine(cluster.Relay);
        _services = services.BuildServiceProvider();
    }

    public VirtualOverlay Overlay { get; }

    public ScriptedProbes Probes { get; }

    public VirtualServer RegistryListener { get; }

    public VirtualServer PeerListener { get; }

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    public void Start()
    {
        Overlay.Node.Start();
        _node.Store.ListAll();
        _cluster.Watch(Get<IngestFollower>().RunAsync(_killed.Token));
    }

    public void Kill()
    {
        _killed.Cancel();
        RegistryListener.Stop();
        PeerListener.Stop();
    }

    /// <summary>Does what containerd's first request of a pull causes.</summary>
    public async Task OnResolutionAsync(ContentRequest manifest)
    {
        Probes.Probe();
        Get<PullRetries>().OnResolution(manifest);
        var http = new DefaultHttpContext { Request = { Method = HttpMethods.Head } };
        var request = new MirrorRequest(http, Listener.Registry, manifest, null, _cluster.Clock.GetTimestamp());
        await Get<RefusalCheck>().WaitForRefusedAsync(request);
    }

    public void Dispose()
    {
        _killed.Cancel();
        _services.Dispose();
        _killed.Dispose();
    }

    private MirrorRequest Read(HttpContext http, Listener listener)
    {
        RegistryPath.TryParse(http.Request.Path.Value!, out var path, out _).ShouldBeTrue();
        var range = ByteRange.Parse(http.Request.Headers.Range);
        return new MirrorRequest(http, listener, new ContentRequest(path, TestImage.Registry), range, _cluster.Clock.GetTimestamp());
    }

    private async Task AnswerContainerdAsync(HttpContext http)
    {
        var request = Read(http, Listener.Registry);
        await Get<RefusalCheck>().WaitForRefusedAsync(request);
        if (await Get<BlobRelay>().SendAsync(request) == TransferOutcome.NotFound)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
        }
    }

    private async Task AnswerPeerAsync(HttpContext http)
    {
        if (_node.Lateness > TimeSpan.Zero)
        {
            await _cluster.Clock.DelayAsync(_node.Lateness);
        }

        if (LinkTestEndpoint.Has(http.Request))
        {
            await Get<LinkTestEndpoint>().HandleAsync(http);
            return;
        }

        if (http.Request.Path.StartsWithSegments(OwnCopies.Path, StringComparison.Ordinal, out var name))
        {
            Digest.TryParse(name.Value!.TrimStart('/'), out var doubted).ShouldBeTrue();
            await VerifyAsync(http.Response, doubted);
            return;
        }

        var request = Read(http, Listener.Peer);
        var digest = request.Content.Digest!.Value;
        Get<BlobSessions>().OnPeerRequest(digest);
        RelayHeaders.WriteZoneDelay(http.Response, Get<PullTable>().OtherZones.Delay);
        if (RelayQuestion.Read(http.Request.Headers) is { } question)
        {
            if (await Get<RelayServer>().AnswerAsync(request, digest, question) is { Error: { } error })
            {
                http.Response.StatusCode = (int)error.Status;
            }

            return;
        }

        using var blob = await _node.Store.OpenAsync(request.Content, http.RequestAborted);
        if (blob is null)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        await Get<BlobSender>().SendAsync(request, blob);
    }

    private async Task VerifyAsync(HttpResponse response, Digest digest)
    {
        if (!_node.Store.Digests.Contains(digest))
        {
            response.ContentLength = 0;
            return;
        }

        await _cluster.Clock.DelayAsync(TimeSpan.FromSeconds(_node.Store.LengthOf(digest) / HashRate));
        var verdict = _node.Store.Verify(digest) ? OwnCopies.Intact.ToArray() : OwnCopies.Damaged.ToArray();
        response.ContentLength = verdict.Length;
        await response.Body.WriteAsync(verdict);
    }

    private sealed class PeerNetwork(VirtualAgent agent) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var cluster = agent._cluster;
            var peer = cluster.FindNode(System.Net.IPEndPoint.Parse(request.RequestUri!.Authority));
            var route = cluster.RouteBetween(peer, agent._node).CutWhile(() => agent._node.IsStarved(request));
            if (peer.Agent is null || agent._killed.IsCancellationRequested)
            {
                await route.CrossAsync(cancellationToken);
                throw new HttpRequestException("Connection refused");
            }

            var upload = cluster.RouteBetween(agent._node, peer);
            return await peer.Agent.PeerListener.SendAsync(request, route, cancellationToken, upload);
        }
    }
}
