using System.Collections.Concurrent;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Processes;
using Peili.Reporting;

namespace Peili.Bench.Soak;

/// <summary>Restarts agents, and counts those that have ended unasked, whatever their exit status.</summary>
internal sealed class SoakAgents(Screen screen)
{
    private readonly ConcurrentDictionary<MachineProcess, bool> _ended = new();

    public int EndedUnasked => _ended.Count;

    /// <summary>Writes a script that runs the agent without capabilities, as its pod does. Only then do file modes apply to it.</summary>
    public static string WriteLauncher(string directory)
    {
        var file = Path.Combine(directory, "agent-pod");
        File.WriteAllText(file, $"#!/bin/sh\nexec setpriv --bounding-set=-all --inh-caps=-all '{AgentOptions.DefaultProgram}' \"$@\"\n");
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return file;
    }

    /// <summary>Starts a node's agent unless it runs.</summary>
    public async Task EnsureRunningAsync(ClusterNode node, CancellationToken cancellationToken)
    {
        if (node.Agent.IsRunning)
        {
            return;
        }

        var process = node.Agent.Process;
        if (!process.WasKilled && _ended.TryAdd(process, true))
        {
            screen.Step($"ENDED: the agent of {node.Name}, with {await process.Exited}");
            screen.Verbatim(string.Join('\n', EndedPrograms.EndOf(process.Error.Lines)));
        }

        try
        {
            await node.Agent.StartAsync(null, cancellationToken);
        }
        catch (InvalidOperationException exception)
        {
            _ended.TryAdd(node.Agent.Process, true);
            screen.Step($"ENDED: {exception.Message}");
        }
    }
}
