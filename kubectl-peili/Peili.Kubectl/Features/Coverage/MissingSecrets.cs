using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Finds deleted pull secrets by kubelet's events, because the plugin reads no Secrets.</summary>
internal static class MissingSecrets
{
    /// <summary>Returns the workloads. One whose pull secret is missing has no evidence of a grant.</summary>
    public static async Task<IReadOnlyList<Workload>> ApplyAsync(
        ApiClient client, string? inNamespace, IReadOnlyList<Workload> workloads, CancellationToken cancellationToken)
    {
        var kind = ResourceKinds.Any("", "v1", "events", "Event", isNamespaced: true);
        var options = new ListOptions { Namespace = inNamespace, FieldSelector = "reason=FailedToRetrieveImagePullSecret" };
        var events = await client.ListAsync(kind, options, cancellationToken);
        var pods = events.Items.Select(item => item.Field("involvedObject").Text("uid")).ToHashSet(StringComparer.Ordinal);
        return [.. workloads.Select(workload => LacksSecret(workload) ? workload with { Pulls = [] } : workload)];

        bool LacksSecret(Workload workload) => workload.Pulls.Any(pull => pods.Contains(pull.Uid));
    }
}
