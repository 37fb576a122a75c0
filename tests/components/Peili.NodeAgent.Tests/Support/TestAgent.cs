using System.Net;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Peili.AgentApi.Arguments;
using Peili.AgentApi.Reports.Status;
using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.Overlay;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Metrics;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>
/// An agent in this process, as <c>serve</c> builds it but for the peers it is given, on ports of its own.
/// Its start ends where <c>serve</c> prints <c>ready</c>.
/// </summary>
internal sealed class TestAgent : IAsyncDisposable
{
    private static readonly TimeSpan s_startBound = TimeSpan.FromSeconds(60);

    private readonly InProcessAgent _agent;
    private readonly StoppableProbe? _probe;

    private TestAgent(InProcessAgent agent)
    {
        _agent = agent;
        _probe = agent.Services.GetService<StoppableProbe>();
        _agent.Services.GetRequiredService<ILoggerFactory>().AddProvider(Log);
    }

    public CapturedLog Log { get; } = new();

    public IPEndPoint Registry => _agent.EndPointOf(Listener.Registry);

    public IPEndPoint Peer => _agent.EndPointOf(Listener.Peer);

    public IPEndPoint Operations => _agent.EndPointOf(Listener.Operations);

    /// <summary>Of an agent that was given one.</summary>
    public IPEndPoint Metrics => _agent.EndPointOf(Listener.Metrics);

    public HttpClient Client { get; } = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        UseProxy = false,
    });

    public string StatePath => _agent.StatePath;

    public IServiceProvider Services => _agent.Services;

    /// <summary>The clock by which the agent judges its CPU time. Other tests that run beside it cannot starve it.</summary>
    public StallingClock Cpu => _agent.Services.GetRequiredService<StallingClock>();

    public TransferStatistics Statistics => _agent.Services.GetRequiredService<TransferStatistics>();

    /// <summary>What the agent finds its peers by, in the overlay's place; not for agents that were started in the overlay.</summary>
    public FixedLocator Locator => (FixedLocator)_agent.Services.GetRequiredService<IPeerLocator>();

    public PeerHealth Health => _agent.Services.GetRequiredService<PeerHealth>();

    public PullTable Pulls => _agent.Services.GetRequiredService<PullTable>();

    public ContentStore Store => _agent.Services.GetRequiredService<ImageStoreWatcher>().ContentStore.ShouldNotBeNull();

    public static Task<TestAgent> StartAsync(
        ContainerdProcess containerd, IEnumerable<IPEndPoint> peers, Func<AgentOptions, AgentOptions>? change = null,
        TimeProvider? fetchTime = null, TimeProvider? time = null)
    {
        var locator = new FixedLocator([.. peers.Select(FixedLocator.PeerAt)]);
        return StartAsync(containerd, change, services => services.AddSingleton<IPeerLocator>(locator)
            .AddSingleton(time ?? TimeProvider.System)
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<FetchServices>(
                provider, fetchTime ?? provider.GetRequiredService<TimeProvider>())));
    }

    /// <summary>One that finds its peers by the overlay, as <c>serve</c> does.</summary>
    public static Task<TestAgent> StartInOverlayAsync(
        ContainerdProcess containerd, string name, IEnumerable<IPEndPoint> seeds, Func<AgentOptions, AgentOptions>? change = null, Action<IServiceCollection>? replace = null)
    {
        var addresses = seeds.Select(seed => new HostAndPort(seed.Address.ToString(), seed.Port)).ToArray();
        return StartAsync(
            containerd,
            options => (change ?? (same => same))(options with { NodeName = name, Seeds = addresses }),
            replace);
    }

    /// <summary>One that has only the mirror and its status, and finds its peers by the overlay.</summary>
    public static Task<TestAgent> StartWithoutFeaturesAsync(AgentOptions options) =>
        StartAsync(statePath => AgentHost.BuildCore(options with { StatePath = statePath }, addFeatures: _ => { }));

    /// <summary>What <c>/status</c> says.</summary>
    public Task<AgentStatus> ReadStatusAsync() => ReadAsync("/status", AgentStatusJson.Default.AgentStatus);

    /// <summary>What <c>/metrics</c> says, as the strict reader has it.</summary>
    public async Task<IReadOnlyDictionary<string, ExpositionFamily>> ScrapeAsync() =>
        Exposition.Parse(await Client.GetByteArrayAsync(new Uri($"http://{Operations}/metrics"), TestContext.Current.CancellationToken), openMetrics: false);

    /// <summary>What <c>/locate</c> says of a reference.</summary>
    public Task<LocateReport> LocateAsync(string reference) =>
        ReadAsync($"/locate?ref={Uri.EscapeDataString(reference)}", AgentStatusJson.Default.LocateReport);

    /// <summary>Waits until <c>/locate</c> shows that another node has announced a digest or an image.</summary>
    public Task WaitForHolderAsync(string reference) => Eventually.IsTrueAsync(
        async () => (await LocateAsync(reference)).Holders.Any(holder => holder.Announced),
        $"a node has announced {reference}");

    /// <summary>Waits for a holder of the content, and then requests it once, as containerd does.</summary>
    public async Task<byte[]> PullAsync(string path)
    {
        var parts = path.Split("?ns=");
        RegistryPath.TryParse(parts[0], out var parsed, out _).ShouldBeTrue();
        var content = new ContentRequest(parsed, parts[1]);
        await WaitForHolderAsync(content.Digest?.ToString() ?? content.QualifiedName);

        var answer = await RawClient.GetAsync(Registry, path);
        answer.Status.ShouldBe(200, string.Join('\n', Log.AtLeast(LogLevel.Debug)));
        return answer.Body.ToArray();
    }

    /// <summary>Begins the session of an ingest, as containerd's first request for the blob does.</summary>
    public async Task<BlobSession> BeginSessionAsync(ImitatedIngest ingest)
    {
        var blobs = Services.GetRequiredService<GrowingBlobs>();
        await Eventually.IsTrueAsync(() => blobs.Find(ingest.Digest)?.Length == ingest.Written, "the ingest is seen");
        return Services.GetRequiredService<BlobSessions>().Begin(blobs.Find(ingest.Digest)!);
    }

    /// <summary>Waits until the trackers of a blob that nobody holds are sure of that. Just after a join they assign no roles.</summary>
    public Task WaitForTrackersAsync(TestBlob blob) => Eventually.IsTrueAsync(
        async () => Services.GetRequiredService<ClusterOverlay>().Node is { } node
            && (await node.LookupAsync(AnnouncedKeys.Of(blob.Digest), CancellationToken.None)).Outcome == LookupOutcome.NotFound,
        "the trackers are sure");

    public Task StopAsync() => _agent.StopAsync();

    /// <summary>Waits until nothing is being transferred any more.</summary>
    public Task TransfersEndAsync() => Eventually.IsTrueAsync(() => !Statistics.Active.Any(), "every transfer ends");

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (_probe is not null)
        {
            await _probe.StopAsync();
        }

        await _agent.DisposeAsync();
    }

    private static Task<TestAgent> StartAsync(
        ContainerdProcess containerd, Func<AgentOptions, AgentOptions>? change, Action<IServiceCollection>? replace) =>
        StartAsync(statePath =>
        {
            var options = TestOptions.Default with { ContainerdSocket = containerd.Socket, StatePath = statePath };
            return AgentHost.Build(change?.Invoke(options) ?? options, services =>
            {
                services.AddSingleton<INodeLoad, IdleNode>();
                services.AddSingleton<StallingClock>();
                services.AddSingleton(provider => new OwnDelay(provider.GetRequiredService<StallingClock>()));
                services.AddSingleton<StoppableProbe>();
                services.AddSingleton<IContainerdProbe>(provider => provider.GetRequiredService<StoppableProbe>());
                replace?.Invoke(services);
            });
        });

    private static async Task<TestAgent> StartAsync(Func<string, WebApplication> build)
    {
        var agent = new TestAgent(new InProcessAgent(build));
        try
        {
            await agent._agent.StartAsync();
            await agent.Services.GetRequiredService<ReadyAnnouncement>()
                .WaitUntilReadyAsync(TestContext.Current.CancellationToken).WaitAsync(s_startBound);
            await agent.WaitForImportsAsync();
            return agent;
        }
        catch
        {
            await agent.DisposeAsync();
            throw;
        }
    }

    /// <summary>The tests' images are imported. An outage needs their grants, which follow the start by a moment.</summary>
    private async Task WaitForImportsAsync()
    {
        var held = Services.GetRequiredService<ImageStoreWatcher>().Current;
        if (held is null || !Services.GetRequiredService<AgentOptions>().UsesGrants)
        {
            return;
        }

        var containerd = Services.GetRequiredService<ContainerdClient>();
        var policy = Services.GetRequiredService<RegistryPolicy>();
        foreach (var (name, target) in held.Targets.Where(image => policy.Allows(image.Key, image.Value)))
        {
            if (ContentRequest.Parse(name) is { Registry: { } registry } image && !NamesWithoutRegistry.IsOwnDomain(registry)
                && await ImportedImage.IsImportAsync(containerd, name, target, TestContext.Current.CancellationToken))
            {
                var grants = Services.GetRequiredService<GrantStore>();
                await Eventually.IsTrueAsync(() => grants.Get(image.QualifiedRepository).IsImported(target), $"{name} has its grant");
            }
        }
    }

    private async Task<T> ReadAsync<T>(string path, JsonTypeInfo<T> type)
        where T : class =>
        (await Client.GetFromJsonAsync(new Uri($"http://{Operations}{path}"), type, TestContext.Current.CancellationToken)).ShouldNotBeNull();
}
