using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Takes the startup taint off a node that waits for nothing any more.</summary>
internal sealed class StartupTaint(
    ClusterWriter writer,
    ApiClient client,
    Refusals refusals,
    StartupReadiness readiness,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time)
{
    private static readonly TimeSpan s_whileRefused = TimeSpan.FromSeconds(30);

    /// <summary>AKS refuses it for a whole node pool, and for good: all these nodes together take one write of the budget in this time.</summary>
    private static readonly TimeSpan s_betweenRefusals = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, TaintHistory> _tainted = new(StringComparer.Ordinal);

    /// <summary>Takes it off, where it is there and it is time. That somebody refuses is told, and is no exception: the rest of the node must not wait for it.</summary>
    /// <returns>After what time to look again; null for when something changes.</returns>
    public async Task<TimeSpan?> SettleAsync(
        Node node, NodeAssignment assignment, StartupTaintMode mode, CancellationToken cancellationToken)
    {
        if (mode == StartupTaintMode.Ignore || !node.Taints.Any(IsOurs))
        {
            Keep(node, new TaintHistory(node.Metadata.Uid, null));
            readiness.Forget(node.Name);
            return null;
        }

        var now = time.GetUtcNow();
        var history = HistoryOf(node, now);
        Keep(node, history);
        var (wait, reason, note, isWarning) = readiness.Decide(node, assignment, now - history.Since!.Value);
        if (wait is not null)
        {
            return wait;
        }

        if (history.TryAgain > now)
        {
            return history.TryAgain - now;
        }

        try
        {
            await RemoveAsync(node, cancellationToken);
            events.Record(Kinds.Node, node, isWarning, reason, "RemoveStartupTaint", $"Removed the startup taint: {note}");
            Keep(node, history with { Refusal = null });
            return null;
        }
        catch (ApiException exception) when (exception.IsRefused)
        {
            // The server says the same of a patch that was made for other taints. The informer brings those that there are now, and with them this node.
            if (!await HasStillAsync(node, cancellationToken))
            {
                return null;
            }

            var again = s_betweenRefusals * _tainted.Values.Count(other => other.Refusal is not null);
            again = again > s_whileRefused ? again : s_whileRefused;
            Keep(node, history with { Refusal = exception.Message, TryAgain = now + again });
            events.Record(Kinds.Node, node, isWarning: true, "StartupTaintStays", "RemoveStartupTaint", $"The startup taint could not be removed ({note}): {exception.Message}");
            return again;
        }
    }

    /// <summary>Why a node still has it when it should not, in the server's words; null where nobody refuses.</summary>
    public string? WhyItStays(Node node) =>
        node.Taints.Any(IsOurs) && _tainted.TryGetValue(node.Name, out var history) && history.Uid == node.Metadata.Uid ? history.Refusal : null;

    /// <summary>Forgets a node that is gone: another one may come by its name.</summary>
    public void Forget(string node)
    {
        _tainted.TryRemove(node, out _);
        readiness.Forget(node);
    }

    // A node is registered with it, so it has it since then; the operator that looked before this one may have known no more. One that was seen without has it since now.
    private TaintHistory HistoryOf(Node node, DateTimeOffset now) =>
        !_tainted.TryGetValue(node.Name, out var seen) || seen.Uid != node.Metadata.Uid
            ? new TaintHistory(node.Metadata.Uid, node.Metadata.CreationTimestamp is { } created && created < now ? created : now)
            : seen.Since is null ? seen with { Since = now } : seen;

    private void Keep(Node node, TaintHistory history)
    {
        var before = _tainted.GetValueOrDefault(node.Name);
        _tainted[node.Name] = history;
        if (before?.Refusal != history.Refusal)
        {
            refusals.Changed();
        }
    }

    private bool IsOurs(Taint taint) => Node.IsStartupTaint(taint, options.StartupTaint);

    private Task<Node?> RemoveAsync(Node node, CancellationToken cancellationToken)
    {
        // From behind, so that the places of those before stay; each is tested to be what it was.
        var operations = new JsonArray();
        foreach (var (taint, index) in node.Taints.Select((taint, index) => (taint, index)).Reverse().Where(entry => IsOurs(entry.taint)))
        {
            operations.Add((JsonNode)new JsonObject { ["op"] = "test", ["path"] = $"/spec/taints/{index}/key", ["value"] = taint.Key });
            operations.Add((JsonNode)new JsonObject { ["op"] = "remove", ["path"] = $"/spec/taints/{index}" });
        }

        // What is refused is told here, of all nodes at once.
        return writer.PatchAsync(Kinds.Node, node.Key, Patch.Json(operations), cancellationToken, mirror: "");
    }

    private async Task<bool> HasStillAsync(Node node, CancellationToken cancellationToken) =>
        await client.GetAsync(Kinds.Node, node.Key, cancellationToken) is { } now && now.Metadata.Uid == node.Metadata.Uid && now.Taints.SequenceEqual(node.Taints);
}
