using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Features.Install;

/// <summary>Finds why pods stay in <c>ContainerCreating</c>. kubelet reports a failed mount or sandbox only in events.</summary>
internal static class StartFailures
{
    /// <summary>A healthy start can fail once, as when a Secret is created after its pod.</summary>
    private static readonly TimeSpan s_minAge = TimeSpan.FromSeconds(20);

    /// <summary>Returns kubelet's reason for each such pod, by the pod's name.</summary>
    public static async Task<Dictionary<string, string>> ReadAsync(
        Installation installation, IEnumerable<Pod> pods, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var overdue = pods.Where(pod => IsCreating(pod) && now - pod.Metadata.CreationTimestamp > s_minAge).ToList();
        if (overdue.Count == 0)
        {
            return [];
        }

        var query = new ListOptions { Namespace = overdue[0].Key.Namespace, FieldSelector = "involvedObject.kind=Pod,source=kubelet" };
        return Find(overdue, (await installation.Client.ListAsync(CoreKinds.Event, query, cancellationToken)).Items);
    }

    /// <summary>Only a pod's last event counts: after a failure, kubelet may have gone on to a long pull.</summary>
    public static Dictionary<string, string> Find(IEnumerable<Pod> pods, IEnumerable<ApiObject> events)
    {
        var byPod = events.ToLookup(item => item.Field("involvedObject").Text("uid"));
        var failures = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pod in pods)
        {
            // The times have whole seconds, and sort as text.
            var last = byPod[pod.Metadata.Uid].Where(item => IsFailure(item) || item.Text("type") == "Normal")
                .OrderByDescending(item => item.Text("lastTimestamp"), StringComparer.Ordinal).ThenBy(IsFailure).FirstOrDefault();
            if (last is not null && IsFailure(last))
            {
                failures[pod.Key.Name] = $"{last.Text("reason")}: {last.Text("message")}";
            }
        }

        return failures;
    }

    private static bool IsCreating(Pod pod) => pod is { HasRun: false, Trouble: null, Metadata.DeletionTimestamp: null };

    private static bool IsFailure(ApiObject item) => item.Text("reason")
        is "FailedMount" or "FailedCreatePodSandBox" or "FailedCreatePodContainer" or "Failed" or "NetworkNotReady";
}
