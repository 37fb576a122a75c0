using System.Diagnostics;
using Peili.Hosting;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Installation;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Hosting;

/// <summary>Runs all controllers, and the poller of the agents, on the leader.</summary>
internal sealed partial class Controllers(
    IEnumerable<IControllerWatches> controllers,
    ControllerQueue<NodeController> nodeQueue,
    AgentReports reports,
    AgentPoller poller,
    StartupPoller startupPoller,
    OperatorCredentials credentials,
    JobRunner jobs,
    ILogger<Controllers> logger)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(300);

    /// <summary>Works until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (var controller in controllers)
        {
            controller.Subscribe();
        }

        var loops = controllers.Select<IControllerWatches, Func<CancellationToken, Task>>(controller => controller.RunAsync);
        await Together.RunAsync(cancellationToken, [.. loops, PollAsync, TellWhenCaughtUpAsync]);
    }

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        while (!credentials.IsReady && !credentials.IsUnavailable)
        {
            await Task.Delay(s_period, cancellationToken);
        }

        var polling = new Job("agent polling", poller.RunAsync);
        await Together.RunAsync(cancellationToken, token => jobs.RunAsync(polling, token), startupPoller.RunAsync);
    }

    /// <summary>A new leader knows nothing of the agents; until it has caught up, statuses are those that it found.</summary>
    private async Task TellWhenCaughtUpAsync(CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        await poller.AskedAll.WaitAsync(cancellationToken);
        while (nodeQueue.Items.Count > 0)
        {
            await Task.Delay(s_period, cancellationToken);
        }

        var (agents, seconds) = (reports.Count, Stopwatch.GetElapsedTime(start).TotalSeconds);
        LogCaughtUp(agents, seconds);
    }

    [LoggerMessage(EventId = 122, Level = LogLevel.Information, Message = "Caught up: queried {Agents} agents and reconciled every node in {Seconds:0.0} s")]
    private partial void LogCaughtUp(int agents, double seconds);
}
