using System.CommandLine;
using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Watching;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili nodes</c>: a line for each node.</summary>
internal static class NodesCommand
{
    private static readonly Option<bool> s_wrong = new("--wrong")
    {
        Description = "Only nodes that are not ready, or on which status reports a fault.",
    };

    private static readonly Option<string?> s_mirror = new("--mirror")
    {
        Description = "Only nodes that this RegistryMirror owns.",
        HelpName = "NAME",
    };

    static NodesCommand() => s_mirror.CompletionSources.Add(Completion.Names((installation, cancellation) => installation.ReadMirrorsAsync(cancellation)));

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "nodes",
            "List the mirrored nodes, with their flavor, readiness and problems. "
            + "Exit status 1 if a listed node is not ready.",
            """
            kubectl peili nodes --wrong          # nodes that need attention
            kubectl peili nodes -o wide --watch  # all columns, follow changes
            """)
        {
            s_wrong, s_mirror,
        };
        AnswerOptions.AddTo(command);
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var installation = ClusterOptions.Connect(parsed);
        if (!parsed.GetValue(AnswerOptions.Watch))
        {
            return await Answers.ShowAsync(
                parsed,
                async (progress, cancellation) =>
                {
                    progress.Say("reading NodeMirrorStatuses");
                    return await AnswerAsync(parsed, installation, await installation.ReadNodesAsync(cancellation), cancellation);
                },
                cancellationToken);
        }

        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var failed = 0;
        var informer = new Informer<NodeMirrorStatus>(
            installation.Client, CrdKinds.NodeMirrorStatus, new InformerOptions { Failed = (_, _) => Interlocked.Exchange(ref failed, 1) });

        // Before anything is followed: an API server that is not there is an error, and not something to wait for.
        await installation.ReadNodesAsync(cancellationToken);
        var following = informer.RunAsync(stopping.Token);
        try
        {
            return await Answers.ShowAsync(
                parsed,
                async (_, cancellation) =>
                {
                    try
                    {
                        // The copy does not say whether it is of today: after a failure the server is asked.
                        var nodes = !informer.HasSynced || Interlocked.Exchange(ref failed, 0) != 0
                            ? await installation.ReadNodesAsync(cancellation)
                            : [.. informer.Items.Values.OrderBy(node => node.Metadata.Name, StringComparer.Ordinal)];
                        return await AnswerAsync(parsed, installation, nodes, cancellation);
                    }
                    catch (ApiException exception)
                    {
                        throw new IOException(Advice.For(exception), exception);
                    }
                },
                cancellationToken);
        }
        finally
        {
            await stopping.CancelAsync();
            await following;
        }
    }

    private static async Task<Answer> AnswerAsync(
        ParseResult parsed, Installation installation, IReadOnlyList<NodeMirrorStatus> stored, CancellationToken cancellationToken)
    {
        var mirrors = await Allowed.OrNullAsync(installation.ReadMirrorsAsync(cancellationToken), "RegistryMirrors", []);
        var all = await OutdatedStatuses.MarkAsync(installation, mirrors, stored, DateTimeOffset.UtcNow, cancellationToken);
        mirrors ??= [];
        var mirror = parsed.GetValue(s_mirror);
        var isFiltered = parsed.GetValue(s_wrong);
        NodeMirrorStatus[] nodes =
        [
            .. all.Where(node => mirror is null || node.Status?.Mirror == mirror)
                .Where(node => !isFiltered || !NodeRow.IsReady(node) || SideProblems.FindFaults(mirrors, node).Count > 0),
        ];
        return new Answer(
            JsonSerializer.SerializeToUtf8Bytes(nodes, NodesJson.Default.IReadOnlyListNodeMirrorStatus),
            report => NodesTable.Write(report, nodes, mirrors, all.Count, DateTimeOffset.UtcNow),
            nodes.All(NodeRow.IsReady) ? ExitStatus.Success : ExitStatus.Wrong)
        {
            Footnotes = [.. NodesTable.Explain(nodes, all.Count)],
        };
    }
}
