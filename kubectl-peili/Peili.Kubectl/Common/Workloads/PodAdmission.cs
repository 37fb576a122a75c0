using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Terminal;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>
/// Finds the pod that a template would become, by a dry run with the user's rights. Webhooks add containers and rewrite images, which
/// no template shows.
/// </summary>
internal sealed class PodAdmission(ApiClient client, Progress progress)
{
    private const int ConcurrentRequests = 8;

    /// <summary>After one refusal the other requests would only fill the audit log.</summary>
    private readonly ConcurrentDictionary<string, ApiException> _forbiddenNamespaces = new(StringComparer.Ordinal);

    /// <summary>Returns a workload for each source, in their order.</summary>
    public async Task<IReadOnlyList<Workload>> AdmitAsync(IReadOnlyList<PodSource> sources, CancellationToken cancellationToken)
    {
        var workloads = new Workload[sources.Count];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentRequests, CancellationToken = cancellationToken };
        progress.Say($"dry runs for {sources.Count} workloads");
        await Parallel.ForAsync(
            0, sources.Count, parallel, async (index, token) => workloads[index] = await AdmitAsync(sources[index], token));
        return workloads;
    }

    private static bool IsForbiddenToUser(ApiException refusal) =>
        refusal.StatusCode == HttpStatusCode.Forbidden && refusal.Message.Contains("cannot create resource", StringComparison.Ordinal);

    /// <summary>These refusals say nothing about a real pod: it has another author, is no dry run, and replaces one in the quota.</summary>
    private static bool ConcernsOnlyDryRun(ApiException refusal) => IsForbiddenToUser(refusal)
        || refusal.Message.Contains("does not support dry run", StringComparison.Ordinal)
        || refusal.Message.Contains("exceeded quota", StringComparison.Ordinal);

    private static Workload Describe(PodSource source, WorkloadSpec pod, Placement placement, PodEvidence evidence) =>
        new(source.Namespace, source.Kind, source.Name, placement, [.. pod.ListImages()])
        {
            Evidence = evidence,
            PullSecrets = [.. (pod.ImagePullSecrets ?? []).Select(secret => secret?.Name).OfType<string>()],
            Pulls = [.. source.PullingPods.Find(source, pod)],
        };

    private static Workload WithoutDryRun(PodSource source, ApiException refusal)
    {
        var template = source.Origin.PodSpec!;

        // The pod of a DaemonSet has an affinity to its own node.
        var workload = ConcernsOnlyDryRun(refusal) && source.NewestPod?.PodSpec is { } pod
            ? Describe(source, pod, Placement.Of(pod) with { NodeName = template.NodeName, Affinity = template.Affinity }, PodEvidence.Pod)
            : Describe(source, template, Placement.Of(template), PodEvidence.Template);
        return workload with { Refusal = refusal.Message, IsOnlyDryRunRefused = ConcernsOnlyDryRun(refusal) };
    }

    /// <summary>Makes the pod as the controller would.</summary>
    private static WorkloadObject Render(PodSource source)
    {
        var template = source.Origin.Template!.Value;
        var spec = JsonObject.Create(template.Field("spec"))!;
        if (source.Origin.Claims is [_, ..] claims)
        {
            var others = template.Field("spec").Items("volumes").Where(volume => !claims.Contains(volume.Text("name")));
            var claimed = claims.Select(name => new JsonObject
            {
                ["name"] = name,
                ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = $"{name}-{source.Origin.Metadata.Name}-0" },
            });
            spec["volumes"] = new JsonArray([.. others.Select(volume => JsonObject.Create(volume)), .. claimed]);
        }

        var metadata = new JsonObject
        {
            ["generateName"] = $"{source.PodOwner!.Name}-",
            ["namespace"] = source.Namespace,
            ["labels"] = MapOf("labels"),
            ["annotations"] = MapOf("annotations"),
        };
        var pod = new JsonObject { ["metadata"] = metadata, ["spec"] = spec }.Deserialize(WorkloadJson.Default.WorkloadObject)!;
        return pod with { Metadata = pod.Metadata with { OwnerReferences = [source.PodOwner] } };

        // A custom resource may have anything in these fields.
        JsonObject? MapOf(string name) => template.Field("metadata").Field(name) is { ValueKind: JsonValueKind.Object } map
            && map.EnumerateObject().All(entry => entry.Value.ValueKind == JsonValueKind.String)
                ? JsonObject.Create(map)
                : null;
    }

    private async Task<Workload> AdmitAsync(PodSource source, CancellationToken cancellationToken)
    {
        if (source.Origin.Template is null)
        {
            return Describe(source, source.Origin.PodSpec!, Placement.OfPod(source.Origin.PodSpec!), PodEvidence.Pod);
        }

        if (_forbiddenNamespaces.TryGetValue(source.Namespace, out var earlier))
        {
            return WithoutDryRun(source, earlier);
        }

        try
        {
            var admitted = await client.DryRunCreateAsync(WorkloadKinds.Pod, Render(source), cancellationToken);
            var pod = WorkloadFields.Read(admitted, "v1", "Pod").PodSpec ?? throw new ApiException("the admitted pod cannot be read");
            return Describe(source, pod, Placement.Of(pod), PodEvidence.DryRun);
        }
        catch (ApiException refusal)
        {
            if (IsForbiddenToUser(refusal))
            {
                _forbiddenNamespaces[source.Namespace] = refusal;
            }

            return WithoutDryRun(source, refusal);
        }
    }
}
