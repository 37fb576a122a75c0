using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Oci;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.Page.Tests.Support;

/// <summary>An agent in this process, as <c>serve</c> builds it, on ports of its own.</summary>
internal sealed class PageNode : IAsyncDisposable
{
    private readonly InProcessAgent _agent;
    private readonly TestDirectory _content = new();
    private readonly List<IDisposable> _ingests = [];
    private IngestWatcher? _watcher;

    private PageNode(InProcessAgent agent) => _agent = agent;

    public Uri Page => new($"http://{_agent.EndPointOf(Listener.Operations)}/");

    public IPEndPoint Peer => _agent.EndPointOf(Listener.Peer);

    public IServiceProvider Services => _agent.Services;

    /// <param name="change">Its options.</param>
    /// <param name="others">In the place of the members it finds; null for those.</param>
    public static async Task<PageNode> StartAsync(Func<AgentOptions, AgentOptions> change, OtherMembers? others = null)
    {
        var agent = new InProcessAgent(path => AgentHost.Build(change(TestOptions.Default with { StatePath = path }), services =>
        {
            if (others is not null)
            {
                services.AddSingleton(others);
            }
        }));
        await agent.StartAsync();
        return new PageNode(agent);
    }

    /// <summary>A transfer as it is after some bytes of it; dispose the result when it ends.</summary>
    /// <param name="listener">Who asked.</param>
    /// <param name="digest">For what.</param>
    /// <param name="bytes">Sent so far.</param>
    /// <param name="total">To be sent.</param>
    /// <param name="node">The other node; null for none.</param>
    public ActiveTransfer Begin(Listener listener, Digest digest, int bytes, long total, string? node)
    {
        RegistryPath.TryParse($"/v2/library/app/blobs/{digest}", out var path, out _).ShouldBeTrue();
        var request = new MirrorRequest(new DefaultHttpContext(), listener, new ContentRequest(path, "docker.io"), null, Asked: 0);
        var transfer = Services.GetRequiredService<TransferStatistics>().Begin(request, digest);
        transfer.Total = total;
        transfer.Node = node;
        transfer.Add(bytes, node is null || listener == Listener.Peer ? TransferSource.Local : TransferSource.Peer);
        return transfer;
    }

    /// <summary>A blob that containerd is receiving: from upstream, or through the nodes of <paramref name="path"/>.</summary>
    public async Task<BlobSession> ReceiveAsync(byte[] content, int received, params string[] path)
    {
        var store = new ContentStore(_content.PathOf("content"));
        var ingest = new ImitatedIngest(store, content);
        _ingests.Add(ingest);
        ingest.Open();
        ingest.Write(received);
        var options = new IngestWatcherOptions { StallAfter = TimeSpan.FromHours(1) };
        _watcher ??= new IngestWatcher(store, "k8s.io", options, (_, _) => { }, NullLogger<IngestWatcher>.Instance);
        await Eventually.IsTrueAsync(() => _watcher.Find(ingest.Digest)?.Length == received, "the ingest is seen");

        RegistryPath.TryParse($"/v2/library/app/blobs/{ingest.Digest}", out var name, out _).ShouldBeTrue();
        var session = Services.GetRequiredService<BlobSessions>().Begin(_watcher.Find(ingest.Digest)!);
        session.Pull = Services.GetRequiredService<PullTable>().Of(new ContentRequest(name, "docker.io"));
        session.Follow(path);
        if (path.Length == 0)
        {
            session.BecomeOrigin(wasClosedShort: false);
        }

        return session;
    }

    public Task StopAsync() => _agent.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        _watcher?.Dispose();
        _ingests.ForEach(ingest => ingest.Dispose());
        _content.Dispose();
    }
}
