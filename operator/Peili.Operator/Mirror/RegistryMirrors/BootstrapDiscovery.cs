using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Oci;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Finds the two images that a new node pulls before its agent runs, and checks that nodes hold them. The last status is the memory:
/// each change of an image restarts the agents, and user data names the sandbox image.
/// </summary>
internal static class BootstrapDiscovery
{
    /// <summary>On an agent's pod: the image that the operator asked for. Admission may have changed the container's.</summary>
    public const string RequestedImage = "peili.dev/requested-image";

    /// <summary>Returns the status; null if the RegistryMirror serves no new nodes.</summary>
    /// <param name="mirror">The RegistryMirror, with its last status.</param>
    /// <param name="image">The agents' image, as the spec or the operator's settings name it.</param>
    /// <param name="pods">The pods of its agents.</param>
    /// <param name="replies">The last replies of its reachable agents.</param>
    public static BootstrapStatus? Of(
        RegistryMirror mirror, string image, IEnumerable<Pod> pods, IReadOnlyList<(Node Node, StatusReply Reply)> replies)
    {
        if (mirror.Spec.Bootstrap.Address.Length == 0 || MirrorState.Errors(mirror).Count > 0)
        {
            return null;
        }

        var before = mirror.Status?.Bootstrap ?? new BootstrapStatus();
        var remembered = mirror.Status?.AgentImage == image ? BootstrapImages.ParsePinned(before.AgentImage) : null;
        var admitted = pods.Where(pod => pod.Metadata.Annotations?.GetValueOrDefault(RequestedImage) == image)
            .OrderByDescending(pod => pod.Metadata.CreationTimestamp).Select(FindImageOf).FirstOrDefault(found => found is not null);
        var agent = admitted ?? remembered ?? BootstrapImages.ParsePinned(image);
        var sandbox = BootstrapImages.ParsePinned(mirror.Spec.Bootstrap.SandboxImage)
            ?? BootstrapImages.ParsePinned(before.SandboxImage) ?? FindSandbox(mirror.Spec, replies);
        var states = (
            from served in new[] { agent, sandbox }.OfType<ImageReference>()
            from platform in replies.GroupBy(entry => entry.Node.Platform).OrderBy(nodes => nodes.Key, StringComparer.Ordinal)
            select Check(served.ToString(), platform)).ToList();
        return new BootstrapStatus
        {
            AgentImage = agent?.ToString() ?? "",
            SandboxImage = sandbox?.ToString() ?? "",
            Complete = agent is not null && states.Count > 0 && states.TrueForAll(state => state.IsComplete),
            Message = states.Select(state => state.Message).FirstOrDefault(message => message is not null) ?? "",
        };
    }

    /// <summary>kubelet reports a digest under the pod's name only if the node pulled that name. An imported image has none.</summary>
    private static ImageReference? FindImageOf(Pod pod)
    {
        var name = pod.Spec?.Containers?.FirstOrDefault(container => container.Name == AgentDaemonSet.ContainerName)?.Image ?? "";
        var id = pod.Status?.ContainerStatuses?.FirstOrDefault(container => container.Name == AgentDaemonSet.ContainerName)?.ImageID;
        if (BootstrapImages.ParsePinned(name) is { } pinned)
        {
            return pinned;
        }

        if (BootstrapImages.ParsePinned(id ?? "") is not { } pulled)
        {
            return null;
        }

        return ImageReference.ParseOrNull(name)?.WithDigest(pulled.Digest!.Value) == pulled ? pulled : null;
    }

    /// <summary>An image of localhost is no pinned image. It comes with the machine image, as on EKS.</summary>
    private static ImageReference? FindSandbox(RegistryMirrorSpec spec, IReadOnlyList<(Node Node, StatusReply Reply)> replies) => replies
        .CountBy(entry => entry.Reply.SandboxImage).OrderByDescending(used => used.Value).ThenBy(used => used.Key, StringComparer.Ordinal)
        .Select(used => BootstrapImages.ParsePinned(used.Key))
        .FirstOrDefault(found => found is not null && BootstrapImages.FindExclusion(spec, found) is null);

    /// <summary>Agents that have not restarted with the image yet do not report it.</summary>
    private static (bool IsComplete, string? Message) Check(string image, IGrouping<string, (Node Node, StatusReply Reply)> platform)
    {
        var states = platform.OrderBy(entry => entry.Node.Name, StringComparer.Ordinal)
            .Select(entry => (entry.Node.Name, State: entry.Reply.BootstrapImages.FirstOrDefault(state => state.Image == image))).ToList();
        if (states.Exists(entry => entry.State is { Complete: true }))
        {
            return (true, null);
        }

        if (states.Exists(entry => entry.State is not { Error.Length: > 0 }))
        {
            return (false, null);
        }

        var limits = platform.Select(entry => FlavorCatalog.BuiltIn.GetOrUnknown(entry.Node.Flavor).Tools.WithoutCtr).ToList();
        var otherwise = limits.Contains(null)
            ? $"Otherwise run this on one node, with --user for a private image: ctr --namespace k8s.io content fetch {image}"
            : limits[0];
        return (false, $"No {platform.Key} node has all layers of {image}. On {states[0].Name}, {states[0].State!.Error}. "
            + $"If no node has the image, list it in an ImageSet. {otherwise}");
    }
}
