using System.Text.Json.Nodes;
using Peili.Delivery;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Features.Install;

/// <summary>
/// The manifests of config/, which the plugin embeds. Their kustomizations only list resources, so it needs no kustomize.
/// </summary>
internal static class Manifests
{
    /// <summary>On the operator's pods: their image before admission, which may rewrite it.</summary>
    public const string ImageAnnotation = "peili.dev/requested-image";

    private const int MinMinorVersion = 20;
    private const int MinMinorVersionWithRules = 25;

    /// <summary>The objects of an installation, in the order to apply them.</summary>
    /// <param name="kubernetes">The server's version, such as <c>v1.34.1+k3s1</c>.</param>
    /// <param name="inNamespace">The installation's namespace.</param>
    /// <exception cref="IOException">Kubernetes is too old.</exception>
    public static IReadOnlyList<Manifest> For(string kubernetes, string inNamespace)
    {
        var minor = int.TryParse(kubernetes.Split('.').ElementAtOrDefault(1), null, out var number) ? number : 0;
        if (minor < MinMinorVersion)
        {
            throw new IOException($"Peili needs Kubernetes 1.{MinMinorVersion} or newer, and this is {kubernetes}");
        }

        var all = Read(minor < MinMinorVersionWithRules ? "config/legacy" : "config/default", inNamespace);
        return [.. all.OrderBy(manifest => manifest.Kind.Kind switch { "Namespace" => 0, "Deployment" => 2, _ => 1 })];
    }

    /// <summary>The objects that users may have added from config/.</summary>
    public static IEnumerable<Manifest> Optional(string inNamespace) => Read("config/workloads", inNamespace);

    /// <summary>The operator's Deployment.</summary>
    public static Manifest OperatorOf(IEnumerable<Manifest> manifests) =>
        manifests.Single(manifest => manifest.Kind.Kind == "Deployment" && manifest.Key.Name == Installation.OperatorName);

    /// <summary>The template of the operator's pods.</summary>
    public static JsonNode OperatorPodOf(IEnumerable<Manifest> manifests) => OperatorOf(manifests).Json["spec"]!["template"]!["spec"]!;

    /// <summary>Makes the operator use the images of a registry.</summary>
    public static void UseImages(JsonNode operatorPod, string operatorImage, string agentImage)
    {
        var container = operatorPod["containers"]![0]!;
        container["image"] = operatorImage;
        operatorPod.Parent!["metadata"]!["annotations"]![ImageAnnotation] = operatorImage;
        container["env"]!.AsArray().Single(variable => (string?)variable!["name"] == "PEILI_AGENT_IMAGE")!["value"] = agentImage;
    }

    /// <summary>Makes the operator use copied images, and run only on nodes that have them.</summary>
    public static void UseImages(JsonNode operatorPod, OwnImages images)
    {
        UseImages(operatorPod, images.NameOf(OwnImages.Operator), images.NameOf(OwnImages.Agent));
        operatorPod["containers"]![0]!["imagePullPolicy"] = "Never";
        var hasImages = new JsonObject { ["key"] = OwnImages.NodeLabel, ["operator"] = "In", ["values"] = new JsonArray(images.Tag) };
        var term = new JsonObject { ["matchExpressions"] = new JsonArray(hasImages) };
        operatorPod["affinity"]!["nodeAffinity"] = new JsonObject
        {
            ["requiredDuringSchedulingIgnoredDuringExecution"] = new JsonObject { ["nodeSelectorTerms"] = new JsonArray(term) },
        };
    }

    private static IEnumerable<Manifest> Read(string path, string inNamespace)
    {
        var assembly = typeof(Manifests).Assembly;
        if (path.EndsWith(".yaml", StringComparison.Ordinal))
        {
            return ManifestYaml.Read(assembly, path).Select(json => new Manifest(MoveTo(inNamespace, json)));
        }

        var resources = ManifestYaml.Read(assembly, $"{path}/kustomization.yaml")[0]["resources"]!.AsArray();
        return resources.SelectMany(resource => Read(Path.GetFullPath((string)resource!, $"/{path}")[1..], inNamespace));
    }

    private static JsonObject MoveTo(string inNamespace, JsonObject json)
    {
        var metadata = json["metadata"]!;
        if ((string?)json["kind"] == "Namespace")
        {
            metadata["name"] = inNamespace;
        }

        foreach (var holder in (json["subjects"]?.AsArray() ?? []).Append(metadata).Where(holder => holder!["namespace"] is not null))
        {
            holder!["namespace"] = inNamespace;
        }

        return json;
    }
}
