using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;

namespace Peili.Operator.Features.Delivery;

/// <summary>Makes kubelet start an agent whose image has just arrived, without its backoff.</summary>
internal sealed partial class AgentPodWaker(ClusterCache cache, ClusterWriter writer, TimeProvider time, ILogger<AgentPodWaker> logger)
{
    private const string Annotation = "peili.dev/image-delivered";

    public async Task WakeAsync(Node node, CancellationToken cancellationToken)
    {
        if (cache.AgentPodOn(node.Name) is not { IsRunning: false } pod)
        {
            return;
        }

        try
        {
            if (pod.Status?.ContainerStatuses is [{ State.Waiting.Reason: "ErrImagePull" or "ImagePullBackOff" }, ..])
            {
                // kubelet may be in another pull from a silent registry. A new pod does not wait for that.
                await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
                return;
            }

            // kubelet syncs a pod at once when an annotation changes, and keeps its sandbox.
            var metadata = new JsonObject { ["annotations"] = new JsonObject { [Annotation] = $"{time.GetUtcNow():O}" } };
            var patch = Patch.Merge(new JsonObject { ["metadata"] = metadata });
            await writer.PatchAsync(Kinds.Pod, pod.Key, patch, cancellationToken, mirror: "");
        }
        catch (ApiException exception)
        {
            LogFailed(node.Name, exception.Message);
        }
    }

    [LoggerMessage(EventId = 430, Level = LogLevel.Warning, Message = "The agent of {Node} starts only after kubelet's backoff: {Reason}")]
    private partial void LogFailed(string node, string reason);
}
