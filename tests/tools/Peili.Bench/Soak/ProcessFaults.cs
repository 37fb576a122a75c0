using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Processes;
using Peili.Reporting;

namespace Peili.Bench.Soak;

/// <summary>Takes resources from a running agent. Each method returns the repair.</summary>
internal static class ProcessFaults
{
    /// <summary>More lines than the pipe and the logger's queue hold together.</summary>
    private const int LogLines = 3500;

    private static readonly TimeSpan s_fillTimeout = TimeSpan.FromSeconds(30);
    private static readonly Poll s_dropNotice = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(1));

    /// <summary>Lowers the agent's limit, so that it can open only <paramref name="spare"/> more files.</summary>
    public static Func<Task> LimitDescriptors(MachineProcess agent, int spare)
    {
        var former = Prlimit(agent, "--nofile", "--output=SOFT", "--noheadings");
        var free = Enumerable.Range(0, int.MaxValue).Where(number => !Path.Exists($"/proc/{agent.Id}/fd/{number}"));
        Prlimit(agent, $"--nofile={free.ElementAt(spare)}:");
        return () => Task.FromResult(Prlimit(agent, $"--nofile={former}:"));
    }

    /// <summary>Stops reading the agent's log, and fills it by requests that each leave a line at the debug level.</summary>
    public static async Task<Func<Task>> BlockLogAsync(ClusterNode node, Screen screen, CancellationToken cancellationToken)
    {
        var agent = node.Agent.Process;
        using var client = node.Machine.CreateHttpClient();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(s_fillTimeout);
        agent.PauseReadingError();
        try
        {
            var url = new Uri($"http://{AgentProcess.RegistryEndpoint}/v2/no-such-path");
            for (var line = 0; line < LogLines; line++)
            {
                using var response = await client.GetAsync(url, deadline.Token);
            }
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            screen.Step($"  stopped filling the log of {node.Name}: {exception.Message}");
        }

        return async () =>
        {
            agent.ResumeReadingError();
            var wasFull = await s_dropNotice.TryUntilAsync(
                () => Task.FromResult(node.Agent.Log.Contains("message(s) dropped", StringComparison.Ordinal)), cancellationToken);
            screen.Step($"  the log of {node.Name} {(wasFull ? "has dropped lines" : "reports no dropped lines")}");
        };
    }

    /// <summary>Does nothing for an agent that has ended, which <see cref="SoakAgents"/> counts.</summary>
    private static string Prlimit(MachineProcess agent, params string[] arguments) =>
        agent.Exited.IsCompleted ? "" : Command.Run("prlimit", [$"--pid={agent.Id}", .. arguments]).OutputOrThrow("prlimit").Trim();
}
