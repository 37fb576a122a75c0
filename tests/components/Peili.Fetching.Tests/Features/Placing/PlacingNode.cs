using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Peili.AgentApi;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Features.Bootstrap;
using Peili.NodeAgent.Features.ImageSets;
using Peili.NodeAgent.Features.ImageSets.Staging;
using Peili.NodeAgent.Features.LoadedImages;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.TestSupport.Agent;

namespace Peili.Fetching.Tests.Features.Placing;

/// <summary>One node on virtual time. NodeDisk, the reconciler and its lists are real. containerd and the peers are fakes.</summary>
internal sealed class PlacingNode : ILoggerProvider, ILogger
{
    private readonly VirtualClock _clock = new();
    private readonly AgentOptions _options;
    private ServiceProvider? _services;
    private bool _hasJobFailed;

    private PlacingNode(string directory, ScriptedImage? forNewNodes)
    {
        Store = new ScriptedNodeStore(_clock, Path.Combine(directory, "content"));
        Sources = new ScriptedSources(_clock, Store);
        _options = TestOptions.Default with { StatePath = Path.Combine(directory, "state") };
        if (forNewNodes is not null)
        {
            var bootstrap = new BootstrapOptions(new IPEndPoint(IPAddress.Loopback, 0), [ContentRequest.Parse(forNewNodes.ByDigest)!], 1);
            _options = _options with { Bootstrap = bootstrap };
        }
    }

    public ScriptedNodeStore Store { get; }

    public ScriptedSources Sources { get; }

    /// <summary>The agent's messages from the level Information on.</summary>
    public List<string> Messages { get; } = [];

    public IEnumerable<StagingState> StagingStates => Get<ImageStager>().Report().States.Select(state => (StagingState)state);

    public static async Task RunAsync(Func<PlacingNode, Task> script, ScriptedImage? forNewNodes = null)
    {
        var directory = Directory.CreateTempSubdirectory("peili-placing-");
        using var node = new PlacingNode(directory.FullName, forNewNodes);
        try
        {
            await node._clock.RunAsync(() => node.RunScriptAsync(script), limit: TimeSpan.FromHours(6));
        }
        finally
        {
            TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', node.Messages));
            directory.Delete(recursive: true);
        }
    }

    public T Get<T>()
        where T : notnull => _services!.GetRequiredService<T>();

    public void Stage(params ScriptedImage[] images) =>
        Get<ImageStager>().Stage(new StageRequest { Images = { images.Select(image => image.ByDigest) } });

    public Task LoadAsync(params LoadEntry[] entries) => Get<LoadKeeper>().LoadAsync(new LoadRequest { Images = { entries } });

    public LoadedCopy CopyOf(ScriptedImage image) => Get<HeldCopies>().Describe(
        Get<LoadedNames>().List.Images.First(listed => listed.Digest == image.Index.Digest), Get<INodeStore>().Snapshot);

    public Task WaitAsync(double seconds) => _clock.DelayAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Returns the seconds until a condition holds. Fails after a minute.</summary>
    public async Task<double> WaitUntilAsync(Func<bool> condition)
    {
        var start = _clock.GetTimestamp();
        while (!condition())
        {
            _clock.GetElapsedTime(start).ShouldBeLessThan(TimeSpan.FromMinutes(1));
            await WaitAsync(seconds: 0.01);
        }

        return _clock.GetElapsedTime(start).TotalSeconds;
    }

    public Task<double> WaitForStagingAsync(params StagingState[] states) => WaitUntilAsync(() => StagingStates.SequenceEqual(states));

    /// <param name="beforeJobs">A call that reaches the new agent before its jobs have begun.</param>
    public async Task RestartAgentAsync(Func<Task>? beforeJobs = null)
    {
        await StopAgentAsync();
        await StartAgentAsync(beforeJobs);
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Messages.Add($"{formatter(state, exception)}{exception}");

    public void Dispose() => _services?.Dispose();

    private async Task RunScriptAsync(Func<PlacingNode, Task> script)
    {
        await StartAgentAsync();
        await script(this);
        await StopAgentAsync();
    }

    private async Task StartAgentAsync(Func<Task>? beforeJobs = null)
    {
        var services = new ServiceCollection();
        services.AddDisk();
        services.AddPlacing();
        services.AddImageSets();
        services.AddLoadedImages();
        services.AddBootstrap(_options.Bootstrap);
        services
            .AddSingleton<ImageSetLayers>()
            .AddSingleton<NamesWithoutRegistry>()
            .AddLogging(logging => logging.AddProvider(this))
            .AddSingleton<IHostApplicationLifetime, ApplicationLifetime>()
            .AddSingleton(_options)
            .AddSingleton<TimeProvider>(_clock)
            .AddSingleton(new RegistryPolicy(["registry.test"], []))
            .AddSingleton(Store)
            .AddSingleton<INodeStore>(Store)
            .AddSingleton<IUnpacker>(Store)
            .AddSingleton<IDiskGauge>(Store)
            .AddSingleton<IPeerBlobs>(Sources)
            .AddSingleton<IRegistryBlobs>(Sources)
            .AddSingleton<FakeLayerKeeper>()
            .AddSingleton<ILayerKeeper>(provider => provider.GetRequiredService<FakeLayerKeeper>())
            .AddSingleton<IDiskTenant>(provider => provider.GetRequiredService<FakeLayerKeeper>());
        _services = services.BuildServiceProvider();
        var failures = Get<FailureTable>();
        failures.Changed = () => _hasJobFailed |= failures.Read().Any(failure => failure.Item.Length == 0);
        await (beforeJobs?.Invoke() ?? Task.CompletedTask);
        foreach (var loop in _services.GetServices<IHostedService>())
        {
            await loop.StartAsync(CancellationToken.None);
        }

        await WaitAsync(seconds: 0.01);
    }

    private async Task StopAgentAsync()
    {
        foreach (var loop in _services!.GetServices<IHostedService>())
        {
            await loop.StopAsync(CancellationToken.None);
        }

        _hasJobFailed.ShouldBeFalse();
        await _services!.DisposeAsync();
    }
}
