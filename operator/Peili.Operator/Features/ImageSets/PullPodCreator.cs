using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Creates the pods that pull. Before, their agents are told which of the images only the registry may resolve.</summary>
internal sealed class PullPodCreator(
    ClusterCache cache,
    ClusterWriter writer,
    AppliedObjects applied,
    PullPodAdmission admission,
    RegistryOnlyPulls registryOnly,
    StageRequests staging,
    WatchRequests watchRequests,
    OperatorOptions options,
    TimeProvider time)
{
    /// <summary>Refused writes are reported in the set's status, and in no RegistryMirror's.</summary>
    private const string NoMirror = "";

    /// <summary>Creates the pods that the history has for these nodes. It forgets those that could not be created.</summary>
    public async Task CreateAsync(ImageSet set, IEnumerable<Node> nodes, PullHistory history, CancellationToken cancellationToken)
    {
        foreach (var node in nodes)
        {
            try
            {
                await applied.KeepAsync(Kinds.ConfigMap, PullPod.RenderProgram(options.Namespace), cache.ConfigMaps, cancellationToken);
                if (await PrepareAsync(set, node, history.Pods[node.Name], cancellationToken) is { } pod)
                {
                    await writer.ApplyAsync(HostPod.Kind, pod, cancellationToken, mirror: NoMirror);
                    history.Admit(node, time.GetUtcNow());
                    continue;
                }
            }
            catch (ApiException exception) when (exception.IsRefused)
            {
                foreach (var image in history.Pods[node.Name].Images)
                {
                    history.Fail(node, new PullResult(image, IsPulled: false, PullResult.PodRefused, exception.Message), time.GetUtcNow());
                    history.BackOff(node, image, time.GetUtcNow());
                }
            }
            catch (ApiException exception) when (exception.IsAlreadyExists)
            {
                // The informer is behind. The next plan finds that pod.
            }

            history.Pods.Remove(node.Name);
        }
    }

    /// <summary>Returns the pod to create; null if its agent cannot be told now.</summary>
    private async Task<JsonObject?> PrepareAsync(ImageSet set, Node node, PodProgress pulls, CancellationToken cancellationToken)
    {
        if (watchRequests.IsBehind(node))
        {
            return null;
        }

        var agent = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror!))?.Spec.Agent ?? new AgentSpec();
        var rendered = PullPod.Render(set, node, pulls, options.Namespace, agent);
        var (pod, admitted) = await admission.ChooseAsync(rendered, set.Spec.Resources, agent, cancellationToken);
        var before = registryOnly.On(node.Name);
        string[] references = [.. pulls.Verifies.Select(image => PullPod.AdmittedAs(admitted, image) is [_, ..] other ? other : image)];
        registryOnly.Set(set.Key.Name, node.Name, references);
        if (references.Length + before.Length > 0)
        {
            await staging.SendAsync([node], cancellationToken);
        }

        return references.Length == 0 || staging.IsAccepted(node.Name) ? pod : null;
    }
}
