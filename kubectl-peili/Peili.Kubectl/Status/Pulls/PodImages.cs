using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.AgentApi.Arguments;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Oci;

namespace Peili.Kubectl.Status.Pulls;

/// <summary>The node and the images of a pod.</summary>
/// <param name="Key">Its namespace and name.</param>
/// <param name="Node">The node that it is scheduled to.</param>
/// <param name="Images">The images of its containers and volumes, without those whose name is not valid.</param>
internal sealed record PodImages(NamespacedName Key, string Node, IReadOnlyList<ImageReference> Images)
{
    private static readonly string[] s_containerFields = ["initContainers", "containers", "ephemeralContainers"];

    /// <summary>The pod of the same name in the next of the namespaces that were searched; null if there is none.</summary>
    public NamespacedName? Namesake { get; private init; }

    /// <summary>Reads a pod, given as <c>NAMESPACE/NAME</c>, or as a <c>NAME</c> in the first of the namespaces that has it.</summary>
    /// <exception cref="IOException">The pod does not exist, or has no node yet.</exception>
    public static async Task<PodImages> ReadAsync(
        Installation installation, string name, IEnumerable<string> namespaces, CancellationToken cancellationToken)
    {
        NamespacedName[] keys = name.Split('/') switch
        {
            [{ Length: > 0 } only] => [.. namespaces.Select(space => new NamespacedName(space, only)).Distinct()],
            [{ Length: > 0 } first, { Length: > 0 } second] => [new NamespacedName(first, second)],
            _ => throw new UsageException($"--pod must be NAME or NAMESPACE/NAME, not \"{name}\""),
        };
        var kind = ResourceKinds.Any("", "v1", "pods", "Pod", isNamespaced: true);
        var forbidden = new List<string>();
        var pods = new List<ApiObject>();
        foreach (var key in keys)
        {
            if (await Allowed.OrNullAsync(installation.Client.GetAsync(kind, key, cancellationToken), $"pod {key}", forbidden) is { } pod)
            {
                pods.Add(pod);
            }
        }

        if (pods.Count == 0)
        {
            throw new IOException(forbidden.LastOrDefault() ?? $"pod {string.Join(" or ", keys)} not found: name it as NAMESPACE/NAME");
        }

        return Of(pods[0]) with { Namesake = pods.ElementAtOrDefault(1)?.Key };
    }

    private static PodImages Of(ApiObject pod)
    {
        var spec = JsonSerializer.SerializeToNode(pod, PluginJson.Default.ApiObject)?["spec"];
        var images = s_containerFields.SelectMany(field => Items(spec, field)).Select(container => container?["image"])
            .Concat(Items(spec, "volumes").Select(volume => volume?["image"]?["reference"]));
        return new PodImages(
            pod.Key,
            (string?)spec?["nodeName"] ?? throw new IOException($"pod {pod.Key} is not scheduled to a node yet"),
            [.. images.Select(image => ImageReference.ParseOrNull((string?)image)).OfType<ImageReference>()]);
    }

    /// <summary>Returns true if a pull's image is one of the pod's.</summary>
    public bool Contains(string image) =>
        ImageReference.TryParse(image, out var pulled) && Images.Any(own => PulledImage.IsSame(own, pulled));

    private static JsonArray Items(JsonNode? spec, string field) => spec?[field] as JsonArray ?? [];
}
