using System.Text.Json;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Finds out why a DaemonSet has fewer pods than nodes. Where the server refuses them, Kubernetes tells it in events alone.</summary>
internal sealed class MissingPods(ApiClient client, ClusterCache cache, OperatorOptions options, TimeProvider time)
{
    /// <summary>Kubernetes tries again after 17 minutes at the latest.</summary>
    private static readonly TimeSpan s_recent = TimeSpan.FromMinutes(20);

    /// <summary>One sentence for each DaemonSet whose pods are refused.</summary>
    public async Task<IReadOnlyList<Refusal>> ExplainAsync(IEnumerable<DaemonSet> sets, CancellationToken cancellationToken)
    {
        var told = new List<Refusal>();
        foreach (var set in sets.Where(set => set.MissingPods > 0))
        {
            if (await LastRefusalAsync(set, cancellationToken) is { } why)
            {
                told.Add(new Refusal($"{set.MissingPods} pods of DaemonSet {options.Namespace}/{set.Metadata.Name}: {why}", IsOfNodes: true));
            }
        }

        return told;
    }

    private async Task<string?> LastRefusalAsync(DaemonSet set, CancellationToken cancellationToken)
    {
        try
        {
            var events = await client.ListAsync(
                Kinds.CoreEvent, new ListOptions { Namespace = options.Namespace, FieldSelector = $"involvedObject.kind=DaemonSet,involvedObject.name={set.Metadata.Name},reason=FailedCreate" }, cancellationToken);
            var since = MissingSince(set);
            return events.Items.Where(item => Text(item, "reason") == "FailedCreate" && item.Unknown!["involvedObject"].GetProperty("name").GetString() == set.Metadata.Name)
                .Select(item => (At: LastSeen(item), Message: Text(item, "message")))
                .Where(item => item.At >= since).OrderByDescending(item => item.At).Select(item => item.Message).FirstOrDefault();
        }
        catch (ApiException exception) when (exception.IsRefused)
        {
            return $"they are not created, and the operator cannot read the events with the reason ({exception.Message})";
        }
    }

    /// <summary>From when on a refusal is about the pods that are missing now: a pod that came after it shows that it is over, and nodes that joined after it were not refused any.</summary>
    private DateTimeOffset MissingSince(DaemonSet set)
    {
        var (mirror, flavor) = (set.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel), set.Metadata.Labels?.GetValueOrDefault(Node.FlavorLabel));
        var created = cache.Pods.Items.Values.Where(pod => pod.Metadata.Labels is { } labels && labels.GetValueOrDefault(Node.MirrorLabel) == mirror && labels.GetValueOrDefault(Node.FlavorLabel) == flavor)
            .Max(pod => pod.Metadata.CreationTimestamp);
        var joined = cache.Nodes.Items.Values.Where(node => node.Mirror == mirror && node.FlavorVariant == flavor && cache.AgentPodOn(node.Name) is null).Min(node => node.Metadata.CreationTimestamp);
        return new[] { time.GetUtcNow() - s_recent, created, joined }.Max()!.Value;
    }

    private static DateTimeOffset LastSeen(ApiObject item) =>
        new[] { Text(item, "lastTimestamp"), Text(item, "eventTime") }.Select(text => DateTimeOffset.TryParse(text, System.Globalization.CultureInfo.InvariantCulture, out var at) ? at : default)
            .Append(item.Metadata.CreationTimestamp ?? default).Max();

    private static string? Text(ApiObject item, string field) =>
        item.Unknown?.TryGetValue(field, out var value) == true && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
