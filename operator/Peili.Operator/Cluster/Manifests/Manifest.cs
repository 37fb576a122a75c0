using System.Text.Json.Nodes;
using Peili.Kubernetes.Serialization;

namespace Peili.Operator.Cluster.Manifests;

/// <summary>The YAML files beside this one, which the operator carries with it.</summary>
internal static class Manifest
{
    /// <summary>Reads one.</summary>
    /// <param name="name">The file's name.</param>
    public static JsonObject Read(string name) => ManifestYaml.Read(typeof(Manifest).Assembly, name)[0];

    /// <summary>Names it, and says that it is ours.</summary>
    /// <param name="manifest">What <see cref="Read"/> returned.</param>
    /// <param name="inNamespace">Its namespace.</param>
    /// <param name="name">Its name; null for the file's.</param>
    /// <param name="labels">More labels.</param>
    public static JsonObject Named(this JsonObject manifest, string inNamespace, string? name = null, params ReadOnlySpan<(string Key, string Value)> labels)
    {
        var metadata = manifest["metadata"] as JsonObject ?? [];
        manifest["metadata"] = metadata;
        metadata["namespace"] = inNamespace;
        metadata["name"] ??= name;
        metadata["labels"] = Labels(labels);
        return manifest;
    }

    /// <summary>The labels of everything that is the agents'.</summary>
    public static JsonObject Labels(params ReadOnlySpan<(string Key, string Value)> more)
    {
        var labels = new JsonObject
        {
            ["app.kubernetes.io/name"] = "peili-agent",
            ["app.kubernetes.io/part-of"] = "peili",
            ["app.kubernetes.io/managed-by"] = ClusterWriter.FieldManager,
        };
        foreach (var (key, value) in more)
        {
            labels[key] = value;
        }

        return labels;
    }
}
