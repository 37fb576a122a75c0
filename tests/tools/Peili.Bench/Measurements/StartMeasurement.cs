using Peili.Bench.Results;
using Peili.LocalCluster.Agents;

namespace Peili.Bench.Measurements;

/// <summary>From the start of an agent to its line <c>ready</c>, ten times.</summary>
internal static class StartMeasurement
{
    private const int Starts = 10;

    /// <summary>Leaves the bystander's agent running. The time includes the few milliseconds it takes to enter the node's namespaces.</summary>
    public static async Task<IReadOnlyList<Figure>> RunAsync(Workbench bench, CancellationToken cancellationToken)
    {
        var agent = bench.Bystander.Agent;
        var times = new List<double>();
        for (var i = 0; i < Starts; i++)
        {
            if (agent.IsRunning)
            {
                await agent.StopAsync(cancellationToken);
            }

            times.Add((await agent.StartAsync(new AgentOptions(), cancellationToken)).TotalMilliseconds);
        }

        return [new Figure("agent.start.ms", $"start to ready, median of {Starts}", times.Median(), "ms")];
    }
}
