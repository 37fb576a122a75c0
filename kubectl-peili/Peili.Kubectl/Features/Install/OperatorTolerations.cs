using System.Text.Json.Nodes;
using Peili.Kubectl.Common.Api;

namespace Peili.Kubectl.Features.Install;

/// <summary>The taints of <c>install --tolerate</c>. An annotation of the Deployment keeps them for later runs.</summary>
internal static class OperatorTolerations
{
    private const string Annotation = "peili.dev/tolerated-taints";

    /// <summary>Puts the tolerations into the manifests.</summary>
    /// <param name="manifests">The objects to apply.</param>
    /// <param name="keys">The keys of the taints; null for those of the last run.</param>
    /// <param name="existing">The operator's Deployment; null in a first installation.</param>
    public static void Apply(IReadOnlyList<Manifest> manifests, IReadOnlyList<string>? keys, Deployment? existing)
    {
        keys ??= existing?.Metadata.Annotations?.GetValueOrDefault(Annotation)?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
        if (keys.Count > 0)
        {
            var metadata = Manifests.OperatorOf(manifests).Json["metadata"]!;
            metadata["annotations"] ??= new JsonObject();
            metadata["annotations"]![Annotation] = string.Join(',', keys);
            Add(Manifests.OperatorPodOf(manifests), keys);
        }
    }

    /// <summary>Makes a pod tolerate these taints, with any value and effect.</summary>
    public static void Add(JsonNode pod, IEnumerable<string> keys)
    {
        foreach (var key in keys.Where(key => !Contains(pod, key)))
        {
            pod["tolerations"]!.AsArray().Add((JsonNode)new JsonObject { ["key"] = key, ["operator"] = "Exists" });
        }
    }

    public static bool Contains(JsonNode pod, string key) =>
        pod["tolerations"]!.AsArray().Any(toleration => (string?)toleration!["key"] == key);
}
