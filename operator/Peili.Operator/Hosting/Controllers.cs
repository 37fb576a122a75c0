using System.Diagnostics;
using Peili.AgentApi;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Queues;
using Peili.Kubernetes.Rest;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Delivery;
using Peili.Operator.Images;
using Peili.Operator.Installation;
using Peili.Operator.Loading;
using Peili.Operator.Metrics;
using Peili.Operator.Mirrors;
using Peili.Operator.Nodes;
using Peili.Operator.Resources;
using Peili.Operator.Workloads;

namespace Peili.Operator.Hosting;

/// <summary>Runs the controllers: who looks again when what changed. Each looks at everything, whatever it was told for.</summary>
internal sealed partial class Controllers(
    ClusterCache cache,
    InstallationController installation,
    MirrorController mirrors,
    NodeController nodes,
    DeliveryController delivery,
    ImageSetController images,
    LoadedImageController loaded,
    WorkloadCache workloads,
    AgentReports reports,
    AgentPoller poller,
    OperatorCredentials credentials,
    OperatorMeter meter,
    Refusals refusals,
    ReconcileFailures failures,
    TimeProvider time,
    ILogger<Controllers> logger) : IDisposable
{
    private const int NodeWorkers = 16;

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(300);

    private readonly WorkQueue<string> _installations = new(time);
    private readonly WorkQueue<string> _mirrors = new(time);
    private readonly WorkQueue<string> _nodes = new(time);
    private readonly WorkQueue<string> _imageSets = new(time);
    private readonly Dictionary<NamespacedName, (string? Uid, long? Generation, bool IsDeleted, bool IsPaused)> _mirrorsSeen = [];

    /// <summary>Changes come in bursts, and a look at all nodes for each of them would be waste; of 5,000, a look and a write of what they come to every 2 s.</summary>
    private TimeSpan Gather => TimeSpan.FromMilliseconds(Math.Max(300, cache.Nodes.Items.Count * 0.4));

    /// <summary>What waits for each controller.</summary>
    public IEnumerable<(string Controller, WorkQueue<string> Queue)> Queues =>
        [("installation", _installations), ("mirror", _mirrors), ("node", _nodes), ("imageset", _imageSets)];

    /// <summary>Works until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        Subscribe();
        _installations.Add(InstallationController.Key);
        _imageSets.Add(ImageSetController.WatchKey);
        await Together.RunAsync(
            cancellationToken,
            Work("installation", _installations, 1, _ => ("the installation", null), (_, token) => installation.ReconcileAsync(token)),
            Work(
                "mirror",
                _mirrors,
                1,
                key => (MirrorController.SubjectOf(key.Name), key.Name),
                (key, token) => mirrors.ReconcileAsync(cache.Mirrors, key, token)),
            Work(
                "node",
                _nodes,
                NodeWorkers,
                key => ($"Node {key}", cache.Nodes.Items.GetValueOrDefault(key)?.Mirror),
                (key, token) => nodes.ReconcileAsync(cache.Nodes, key, token)),
            Work("imageset", _imageSets, 1, key => (ImageSetController.SubjectOf(key.Name), null), images.ReconcileAsync),
            loaded.RunAsync,
            workloads.RunAsync,
            PollAsync,
            delivery.RunAsync,
            TellWhenCaughtUpAsync);
    }

    public void Dispose()
    {
        _installations.Dispose();
        _mirrors.Dispose();
        _nodes.Dispose();
        _imageSets.Dispose();
    }

    /// <summary>The workers of one queue. They measure each reconcile, and track its failures under the item's subject.</summary>
    private Func<CancellationToken, Task> Work(
        string controller,
        WorkQueue<string> queue,
        int workers,
        Func<NamespacedName, (string Subject, string? Mirror)> describe,
        Func<NamespacedName, CancellationToken, Task<TimeSpan?>> reconcile) => cancellationToken => queue.RunAsync(
        workers,
        async (item, token) =>
        {
            var key = new NamespacedName(null, item);
            var again = await meter.MeasureAsync(controller, () => reconcile(key, token));
            failures.Clear(describe(key).Subject);
            return again;
        },
        (item, exception) => Failed(item, describe(new NamespacedName(null, item)), exception),
        cancellationToken);

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        while (!credentials.IsReady && !credentials.IsUnavailable)
        {
            await Task.Delay(s_period, cancellationToken);
        }

        await poller.RunAsync(cancellationToken);
    }

    /// <summary>A new leader knows nothing of the agents; until it has caught up, statuses are those that it found.</summary>
    private async Task TellWhenCaughtUpAsync(CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        await poller.AskedAll.WaitAsync(cancellationToken);
        while (_nodes.Count > 0)
        {
            await Task.Delay(s_period, cancellationToken);
        }

        var (agents, seconds) = (reports.Count, Stopwatch.GetElapsedTime(start).TotalSeconds);
        LogCaughtUp(agents, seconds);
    }

    private void Subscribe()
    {
        cache.Mirrors.Subscribe(key =>
        {
            _mirrors.Add(key.Name);
            if (!IsNews(key))
            {
                return;
            }

            _installations.Add(InstallationController.Key);
            foreach (var node in cache.Nodes.Items.Keys)
            {
                _nodes.Add(node.Name);
            }
        });
        cache.Nodes.Subscribe(key =>
        {
            _nodes.Add(key.Name);
            LookAtAllSoon();
            LookAtImageSetsSoon();
        });
        cache.Statuses.Subscribe(key =>
        {
            _nodes.Add(key.Name);
            LookAtMirrorsSoon();
        });
        cache.DaemonSets.Subscribe(key =>
        {
            LookAtMirrorsSoon();

            // Its RegistryMirror may be gone without the operator.
            if (cache.DaemonSets.Items.GetValueOrDefault(key)?.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) is { } mirror)
            {
                _mirrors.AddAfter(mirror, Gather);
            }
        });
        cache.Pods.Subscribe(key =>
        {
            if (cache.Pods.Items.GetValueOrDefault(key)?.Spec?.NodeName is { } node)
            {
                _nodes.Add(node);
            }

            if (cache.Pods.Items.GetValueOrDefault(key)?.Metadata.Labels?.GetValueOrDefault(PullPod.SetLabel) is { } set)
            {
                _imageSets.AddAfter(set, Gather);
            }

            LookAtMirrorsSoon();
        });
        cache.ImageSets.Subscribe(key =>
        {
            _imageSets.AddAfter(ImageSetController.WatchKey, Gather);
            _imageSets.AddAfter(key.Name, Gather);
        });
        cache.Secrets.Subscribe(_ => LookAtAllSoon());
        cache.ConfigMaps.Subscribe(_ => LookAtAllSoon());
        cache.Services.Subscribe(_ => LookAtAllSoon());
        cache.ServiceAccounts.Subscribe(_ => LookAtAllSoon());
        cache.Namespaces.Subscribe(_ => LookAtAllSoon());
        images.NodesChanged = LookAtImageSetsSoon;
        workloads.Changed = LookAtImageSetsSoon;
        reports.Changed = _nodes.Add;
        reports.OutagesChanged = LookAtMirrorsSoon;
        reports.BootstrapChanged = LookAtMirrorsSoon;
        refusals.Changed = LookAtMirrorsSoon;
        failures.Changed = LookAtMirrorsSoon;
    }

    /// <summary>Whether a RegistryMirror came, went, or says something else to its nodes: its status is none of theirs, and there are thousands of them.</summary>
    private bool IsNews(NamespacedName key)
    {
        var before = _mirrorsSeen.GetValueOrDefault(key);
        if (cache.Mirrors.Items.GetValueOrDefault(key) is not { } mirror)
        {
            return _mirrorsSeen.Remove(key);
        }

        var now = (mirror.Metadata.Uid, mirror.Metadata.Generation, mirror.Metadata.DeletionTimestamp is not null, MirrorState.IsPaused(mirror));
        _mirrorsSeen[key] = now;
        return now != before;
    }

    private void LookAtAllSoon()
    {
        _installations.AddAfter(InstallationController.Key, Gather);
        LookAtMirrorsSoon();
    }

    private void LookAtMirrorsSoon()
    {
        foreach (var mirror in cache.Mirrors.Items.Keys)
        {
            _mirrors.AddAfter(mirror.Name, Gather);
        }
    }

    private void LookAtImageSetsSoon()
    {
        foreach (var set in cache.ImageSets.Items.Keys)
        {
            _imageSets.AddAfter(set.Name, Gather);
        }
    }

    private void Failed(string item, (string Subject, string? Mirror) about, Exception exception)
    {
        if (exception is not ApiException { IsRefused: true })
        {
            failures.Record(about.Subject, about.Mirror, exception);
        }

        if (exception is ApiException or AgentUnreachableException or InvalidDataException)
        {
            LogFailed(item, exception.Message);
        }
        else
        {
            LogUnexpected(exception, item);
        }
    }

    [LoggerMessage(EventId = 122, Level = LogLevel.Information, Message = "Caught up: queried {Agents} agents and reconciled every node in {Seconds:0.0} s")]
    private partial void LogCaughtUp(int agents, double seconds);

    [LoggerMessage(EventId = 120, Level = LogLevel.Warning, Message = "Reconcile of {Item} failed, retrying: {Reason}")]
    private partial void LogFailed(string item, string reason);

    [LoggerMessage(EventId = 121, Level = LogLevel.Error, Message = "Reconcile of {Item} failed unexpectedly, retrying")]
    private partial void LogUnexpected(Exception exception, string item);
}
