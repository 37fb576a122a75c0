using System.Diagnostics;
using Peili.Kubernetes.Models;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Delivery;
using Peili.Operator.Drains;
using Peili.Operator.Images;
using Peili.Operator.Installation;
using Peili.Operator.Loading;
using Peili.Operator.Mirrors;
using Peili.Operator.Nodes;
using Peili.Operator.Workloads;

namespace Peili.Operator.Hosting;

/// <summary>Runs the seven controllers and their sources of changes on the leader. <see cref="Watches"/> fills the queues.</summary>
internal sealed partial class Controllers(
    ClusterCache cache,
    ControllerQueues queues,
    ControllerRunner runner,
    Watches watches,
    InstallationController installation,
    MirrorController mirrors,
    NodeController nodes,
    DeliveryController delivery,
    ImageSetController imageSets,
    LoadedImageController loadedImages,
    DrainController drains,
    WorkloadCache workloads,
    AgentReports reports,
    AgentPoller poller,
    OperatorCredentials credentials,
    ILogger<Controllers> logger)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(300);

    /// <summary>Works until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        watches.Subscribe();
        await Together.RunAsync(
            cancellationToken,
            runner.LoopOf(queues.Installation, installation, cache.Namespaces, _ => new("the installation")),
            runner.LoopOf(queues.Mirrors, mirrors, cache.Mirrors, name => new(MirrorController.SubjectOf(name), name)),
            runner.LoopOf(queues.Nodes, nodes, cache.Nodes, name => new($"Node {name}", MirrorOf(name))),
            runner.LoopOf(queues.Delivery, delivery, cache.Nodes, name => new($"the delivery of images to {name}", MirrorOf(name))),
            runner.LoopOf(queues.ImageSets, imageSets, cache.ImageSets, name => new($"ImageSet {name}")),
            runner.LoopOf(queues.LoadedImages, loadedImages, cache.LoadedImages, name => new($"LoadedImage {name}")),
            runner.LoopOf(queues.Drains, drains, cache.Nodes, name => new($"the guard pod of {name}", MirrorOf(name))),
            watches.EnqueueWhenSyncedAsync,
            workloads.RunAsync,
            PollAsync,
            TellWhenCaughtUpAsync);
    }

    private string? MirrorOf(string node) => cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, node))?.Mirror;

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
        while (queues.Nodes.Items.Count > 0)
        {
            await Task.Delay(s_period, cancellationToken);
        }

        var (agents, seconds) = (reports.Count, Stopwatch.GetElapsedTime(start).TotalSeconds);
        LogCaughtUp(agents, seconds);
    }

    [LoggerMessage(EventId = 122, Level = LogLevel.Information, Message = "Caught up: queried {Agents} agents and reconciled every node in {Seconds:0.0} s")]
    private partial void LogCaughtUp(int agents, double seconds);
}
