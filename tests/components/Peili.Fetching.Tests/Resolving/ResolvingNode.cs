using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.AgentApi;
using Peili.Containerd.Cri;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Names;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.TestSupport.Agent;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>The resolver of one agent. Its containerd, the holders and the network are scripted.</summary>
internal sealed class ResolvingNode : IContainerdProbe, IHoldings, IGrantExchange, IAsyncDisposable
{
    private readonly ResolutionScene _scene;
    private AgentOptions _options;
    private ServiceProvider _services;

    public ResolvingNode(ResolutionScene scene, string statePath, string hostsDirectory)
    {
        _scene = scene;
        _options = TestOptions.Default with
        {
            StatePath = statePath,
            HostsDirectory = hostsDirectory,
            RegistryAddress = System.Net.IPEndPoint.Parse(ResolutionScene.Agent),
            ResolveTags = TagResolution.WhenUpstreamDown,
            PrivateImages = scene.PrivateImages,
        };
        _services = Build();
    }

    /// <summary>The account in containerd's own configuration.</summary>
    public PullCredentials Account { get; set; } = PullCredentials.None;

    /// <summary>What the agent has read in containerd's configuration.</summary>
    public ClientSettings Settings { get; set; } = ClientSettings.Unknown;

    /// <summary>True for containerd 2.3 and newer.</summary>
    public bool HasDeadline { get; set; }

    /// <summary>The state of the pod's mounts of /etc/hosts and /etc/resolv.conf.</summary>
    public MountState ResolverMounts { get; set; }

    /// <summary>False for containerd 1.6.</summary>
    public bool ReadsNodeFiles { get; set; } = true;

    /// <summary>False while containerd cannot write to its content store.</summary>
    public bool CanProbe { get; set; } = true;

    public int Probes { get; private set; }

    public int SlowHashes { get; private set; }

    /// <summary>The time that the last pull waited for its resolution.</summary>
    public TimeSpan Waited { get; private set; }

    public IServiceProvider Services => _services;

    /// <summary>Resolves a name as containerd 2 does, and lets the work that follows it end.</summary>
    public async Task<Resolution> PullAsync(string repository, PullCredentials? credentials = null, string reference = ":1")
    {
        var question = ContentRequest.Parse($"{ResolutionScene.Registry}/{repository}{reference}")!;
        var startedAt = _scene.Clock.GetTimestamp();
        var resolution = new Resolution(question, credentials ?? PullCredentials.None)
        {
            TakesAnswer = true,
            NeedsReason = true,
            ReceivedAt = HasDeadline ? startedAt : null,
        };
        await _services.GetRequiredService<Resolver>().ResolveAsync(resolution, CancellationToken.None);
        Waited = _scene.Clock.GetElapsedTime(startedAt);
        await _scene.Clock.DelayAsync(TimeSpan.FromSeconds(2));
        return resolution;
    }

    public async Task RestartAsync(Func<AgentOptions, AgentOptions>? change = null)
    {
        _options = change?.Invoke(_options) ?? _options;
        await _services.DisposeAsync();
        _services = Build();
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    async Task<HostAnswer?> IContainerdProbe.AskAsync(HostRequest request, Action onSent, CancellationToken cancellationToken)
    {
        if (!CanProbe)
        {
            return null;
        }

        Probes++;
        onSent();
        var url = new Uri(request.Host.UrlOf(request.Path, request.Registry));
        var host = _scene.Find(url);
        host = host.RedirectsTo is { } target ? _scene.Find(new Uri(target)) : host;
        return await host.ProbeAsync(
            url.AbsolutePath, request.Credentials == PullCredentials.None ? Account : request.Credentials, cancellationToken);
    }

    Task<Holding> IHoldings.FindAsync(ContentRequest question, bool isLastChance, CancellationToken cancellationToken) =>
        Task.FromResult(_scene.Holding);

    Task<Holding> IHoldings.FindInOutageAsync(ContentRequest question, CancellationToken cancellationToken) =>
        Task.FromResult(_scene.Holding);

    Task<bool> IHoldings.ExistsAsync(ContentRequest content, CancellationToken cancellationToken) =>
        Task.FromResult(_scene.Holding != Holding.None);

    Task<GrantList> IGrantExchange.ExchangeAsync(GrantList list, Reach reach, CancellationToken cancellationToken)
    {
        var merged = list.Merge(_scene.Grants.GetValueOrDefault(list.Repository, list), _scene.Clock.GetUtcNow());
        _scene.Grants[list.Repository] = merged;
        _services.GetRequiredService<GrantStore>().Merge(merged);
        return Task.FromResult(merged);
    }

    Task<GrantList> IGrantExchange.ReadAsync(GrantList list, Func<GrantList, bool> isSufficient, CancellationToken cancellationToken) =>
        ((IGrantExchange)this).ExchangeAsync(list, Reach.Few, cancellationToken);

    private ServiceProvider Build()
    {
        var services = new ServiceCollection().AddLogging().AddSingleton(_options).AddSingleton<TimeProvider>(_scene.Clock);
        services.AddSingleton<FailureTable>();
        services.AddRegistryHealth();
        services.AddResolver(_options);
        services.AddSingleton(_ => new NodeResolver(OpenResolverFile(), OpenResolverFile(), _scene.Clock));
        services.AddSingleton<ReadClientSettings>(() => Settings);
        services.AddSingleton<IContainerdProbe>(this).AddSingleton<IHoldings>(this).AddSingleton<IGrantExchange>(this);
        services.AddSingleton<SelectDigest>((_, _, _) => Task.FromResult<Digest?>(_scene.HeldDigest));
        services.AddSingleton<RegistryHandlerFactory>((_, connection) => new Transport(_scene, connection));
        services.AddSingleton<SlowHash>((secret, salt) =>
        {
            SlowHashes++;
            return Task.FromResult(SHA256.HashData(Encoding.UTF8.GetBytes(secret + salt)));
        });
        return services.BuildServiceProvider();
    }

    private ResolverFile OpenResolverFile() => new(
        "/dev/null",
        () => ResolverMounts,
        _ => ReadsNodeFiles ? Task.FromResult<string?>("") : throw new IOException("not a directory"),
        _scene.Clock,
        NullLogger.Instance);

    private sealed class Transport(ResolutionScene scene, RegistryConnection connection) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var host = scene.Find(request.RequestUri!);
            if (host.ForAgent == Reachability.Open && connection.SinceProgress is null)
            {
                connection.RecordProgress();
            }

            return host.AnswerAsync(request, cancellationToken);
        }
    }
}
