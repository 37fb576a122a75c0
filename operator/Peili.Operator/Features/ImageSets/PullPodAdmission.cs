using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Finds out by dry runs what admission makes of a pod that pulls: which images it gets, and which resources. A LimitRange gives its
/// default request to every container, and the pod has one for each image.
/// </summary>
internal sealed class PullPodAdmission(ApiClient client, ClusterWriter writer)
{
    /// <summary>Returns the variant of a pod to create, and that variant as it would be stored.</summary>
    /// <param name="pod">The pod.</param>
    /// <param name="resources">The resources in the spec of its set; null to choose the smallest that are admitted.</param>
    /// <param name="agent">The settings of its node's agent.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    /// <exception cref="ApiException">The server rejects every variant, or does not respond.</exception>
    public async Task<(JsonObject Pod, ApiObject Admitted)> ChooseAsync(
        JsonObject pod, ResourceRequirements? resources, AgentSpec agent, CancellationToken cancellationToken)
    {
        var variants = resources is null ? PodResources.Variants(pod, agent) : [PodResources.With(pod, resources)];
        var first = await FindFirstAdmittedAsync([.. variants], cancellationToken);
        var defaulted = RequestsOf(first.Admitted).Except(RequestsOf(ToObject(first.Pod)), StringComparer.Ordinal).ToList();
        if (resources is not null || defaulted.Count == 0)
        {
            return first;
        }

        // A LimitRange with a minimum or a ratio rejects zero, and perhaps the small values of the manifest too.
        var zero = new ResourceRequirements { Requests = defaulted.ToDictionary(name => name, _ => "0", StringComparer.Ordinal) };
        return await FindFirstAdmittedAsync([PodResources.With(pod, zero), pod, first.Pod], cancellationToken);
    }

    private static ApiObject ToObject(JsonObject pod) => pod.Deserialize(OperatorJson.Default.ApiObject)!;

    /// <summary>The resources that the containers for images request. Admission may add other containers.</summary>
    private static IEnumerable<string> RequestsOf(ApiObject pod) => pod.Unknown!["spec"].GetProperty("containers").EnumerateArray()
        .Where(container => PullPod.IsContainerOfImage(container.GetProperty("name").GetString()!))
        .SelectMany(container => container.TryGetProperty("resources", out var resources)
            && resources.TryGetProperty("requests", out var requests) && requests.ValueKind == JsonValueKind.Object
                ? requests.EnumerateObject().Select(request => request.Name)
                : []);

    private async Task<(JsonObject Pod, ApiObject Admitted)> FindFirstAdmittedAsync(JsonObject[] variants, CancellationToken token)
    {
        try
        {
            await writer.ReserveAsync(token);
            return (variants[0], await client.DryRunCreateAsync(HostPod.Kind, ToObject(variants[0]), token));
        }
        catch (ApiException exception) when (exception.IsRefused && variants.Length > 1)
        {
            return await FindFirstAdmittedAsync(variants[1..], token);
        }
    }
}
