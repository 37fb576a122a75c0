using System.CommandLine;
using System.Text.Json;
using Peili.AgentApi.Reports.Checks;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Checks;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili check</c>: what is wrong with one node, and what to do about it.</summary>
internal static class CheckCommand
{
    private static readonly Argument<string> s_node = new("NODE") { Description = "Name of the node." };

    static CheckCommand() => s_node.CompletionSources.Add(Completion.Names((installation, cancellation) => installation.ReadNodesAsync(cancellation)));

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "check",
            "Check a node, and print the location and remedy of each problem. "
            + "Combines the status that the operator reported with a live check by the node's agent, if it "
            + "responds. Exit status 0: ready; 1: not ready; 2: unsupported; 3: unknown.",
            "kubectl peili check node-7")
        {
            s_node,
        };
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellation) => Answers.ShowAsync(parsed, (progress, token) => AskAsync(parsed, progress, token), cancellation));
        return command;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        using var installation = await ClusterOptions.DiscoverAsync(parsed, cancellationToken);
        var name = parsed.GetRequiredValue(s_node);
        progress.Say($"reading NodeMirrorStatus {name}");
        var status = await installation.Client.GetAsync(CrdKinds.NodeMirrorStatus, new NamespacedName(null, name), cancellationToken)
            ?? throw await ExplainAbsenceAsync(installation, name, cancellationToken);
        Pod? pod = null;
        CheckReport? live = null;
        string? whyNot = null;
        var isPodUnread = false;
        try
        {
            progress.Say($"looking for the agent of node {name}");
            var agent = (await AgentDirectory.ReadAsync(installation, cancellationToken)).FirstOrDefault(agent => agent.Node == name)
                ?? throw new AgentException($"node {name} has no agent pod in namespace {installation.Namespace}");
            pod = agent.Pod;
            progress.Say($"querying the agent of node {name}");
            await using var connection = await AgentConnection.OpenAsync(installation, agent, cancellationToken);
            (_, live) = await connection.GetAsync("/check", CheckReportJson.Default.CheckReport, cancellationToken);
        }
        catch (AgentException exception)
        {
            whyNot = pod?.Trouble is null ? exception.Message : "the agent does not run";
        }
        catch (ApiException exception)
        {
            whyNot = Advice.For(exception);
            isPodUnread = pod is null;
        }

        var mirrors = await Allowed.OrNullAsync(installation.ReadMirrorsAsync(cancellationToken), "RegistryMirrors", []);
        var check = new NodeCheckup(status, pod, live, whyNot)
        {
            SideFaults = SideProblems.FindFaults(mirrors ?? [], status),
            IsPodUnread = isPodUnread,
        };
        return new Answer(JsonSerializer.SerializeToUtf8Bytes(check.ToResult(), CheckupJson.Readable().CheckupResult), report => CheckupTable.Write(report, check, DateTimeOffset.UtcNow), StatusOf(check));
    }

    /// <exception cref="IOException">Peili is not installed.</exception>
    private static async Task<IOException> ExplainAbsenceAsync(Installation installation, string name, CancellationToken cancellationToken)
    {
        if (await installation.ReadMirrorsAsync(cancellationToken) is [])
        {
            return new IOException($"there is no RegistryMirror, so no agent checks {name}. kubectl peili status shows how to create one");
        }

        return new IOException(
            $"NodeMirrorStatus {name} not found: no RegistryMirror selects this node, or the operator has not reconciled it yet. "
            + "Run kubectl peili nodes for a list of nodes");
    }

    private static int StatusOf(NodeCheckup check) => check.Verdict switch
    {
        Verdict.Unsupported => ExitStatus.Unsupported,
        Verdict.Unknown => ExitStatus.CouldNotTell,
        _ => check.IsReady ? ExitStatus.Success : ExitStatus.Wrong,
    };
}
