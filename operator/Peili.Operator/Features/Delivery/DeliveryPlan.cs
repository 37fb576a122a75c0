using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Oci;

namespace Peili.Operator.Features.Delivery;

/// <summary>The images to copy to a node, and the nodes that have them.</summary>
/// <param name="Images">The images.</param>
/// <param name="Sources">Other reachable nodes of the same architecture.</param>
/// <param name="Own">Set if these are the images of an installation without a registry.</param>
internal sealed record DeliveryPlan(IReadOnlyList<WantedImage> Images, IReadOnlyList<Node> Sources, OwnImages? Own)
{
    /// <summary>Returns null if the node needs nothing.</summary>
    /// <param name="node">A node that should have an agent.</param>
    /// <param name="agent">The settings of its RegistryMirror.</param>
    /// <param name="own">The images of an installation without a registry; null for any other.</param>
    /// <param name="nodes">All nodes.</param>
    /// <param name="agentPodOn">Finds the agent's pod by the name of its node.</param>
    public static DeliveryPlan? For(Node node, AgentSpec agent, OwnImages? own, IEnumerable<Node> nodes, Func<string, Pod?> agentPodOn)
    {
        var peers = nodes.Where(other => other.Name != node.Name && other.Architecture == node.Architecture && !other.IsUnreachable);
        var missing = agentPodOn(node.Name) is { LacksImage: true } pod ? ImageOf(pod) : null;
        if (own is not null && (OwnImages.TagOn(node) != own.Tag || missing == own.NameOf(OwnImages.Agent)))
        {
            var images =
                from program in OwnImages.Programs
                let key = OwnImages.KeyOf(program, node.Architecture)
                select new WantedImage(own.NameOf(program), own.Digests.GetValueOrDefault(key, ""));
            return new DeliveryPlan([.. images], [.. peers.Where(other => OwnImages.TagOn(other) == own.Tag)], own);
        }

        if (missing is null || !IsCopiedOnPullFailure(missing, agent))
        {
            return null;
        }

        // A tag can stand for several images. Take the one that most agents run.
        var holders = (
            from other in peers
            let running = agentPodOn(other.Name)
            where running is not null && ImageOf(running) == missing
            let id = running.Status?.ContainerStatuses?.Select(container => container.ImageID).FirstOrDefault()
            where !string.IsNullOrEmpty(id)
            group other by ImageReference.ParseOrNull(id)?.Digest?.ToString() ?? id).MaxBy(same => same.Count());
        var digest = ImageReference.ParseOrNull(missing)?.Digest?.ToString() ?? holders?.Key ?? "";
        return new DeliveryPlan([new WantedImage(ImageReference.Normalize(missing), digest)], holders?.ToArray() ?? [], Own: null);
    }

    /// <summary>Returns true if a plan would bring the image of an agent's pod that lacks it.</summary>
    public static bool Supplies(Pod pod, AgentSpec agent, OwnImages? own) =>
        ImageOf(pod) is { } image && (image == own?.NameOf(OwnImages.Agent) || IsCopiedOnPullFailure(image, agent));

    private static bool IsCopiedOnPullFailure(string image, AgentSpec agent) =>
        !OwnImages.IsOwn(image) && agent.ImageDelivery == ImageDeliveryMode.OnPullFailure;

    private static string? ImageOf(Pod pod) => pod.Spec?.Containers is [var agent, ..] ? agent.Image : null;
}
