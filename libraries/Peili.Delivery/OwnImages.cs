using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Delivery;

/// <summary>
/// The images of an installation without a registry. <c>kubectl peili install</c> writes them into a ConfigMap, and the operator copies
/// them to every node with an agent. The digests keep a node from passing on other content under these names.
/// </summary>
/// <param name="Tag">The tag of both images. It changes with their content.</param>
/// <param name="Digests">The digests of the manifests, by <see cref="KeyOf"/>.</param>
internal sealed record OwnImages(string Tag, IReadOnlyDictionary<string, string> Digests)
{
    /// <summary>The host of their names. The top-level domain is reserved, so no registry can ever serve them.</summary>
    public const string Registry = "install.peili.invalid";

    public const string Prefix = Registry + "/";

    public const string ConfigMap = "peili-images";
    public const string Agent = "peili-agent";
    public const string Operator = "peili-operator";

    /// <summary>On a node that has both images: their tag. The operator's pods run only there.</summary>
    public const string NodeLabel = "peili.dev/images";

    /// <summary>On the same node: containerd's socket, for removing the images when no RegistryMirror names it any more.</summary>
    public const string SocketAnnotation = "peili.dev/containerd-socket";

    private const string TagKey = "tag";

    public static IReadOnlyList<string> Programs { get; } = [Agent, Operator];

    public static bool IsOwn(string image) => image.StartsWith(Prefix, StringComparison.Ordinal);

    public static string KeyOf(string program, string architecture) => $"{program}.{architecture}";

    /// <summary>Returns null if there is no ConfigMap, or it has no tag.</summary>
    public static OwnImages? Read(ApiObject? configMap)
    {
        if (configMap?.Field("data").Text(TagKey) is not { } tag)
        {
            return null;
        }

        var digests = configMap.Field("data").EnumerateObject().Where(entry => entry.Name != TagKey);
        return new OwnImages(tag, digests.ToDictionary(entry => entry.Name, entry => entry.Value.GetString() ?? ""));
    }

    /// <summary>The patch that records the images on a node. With nulls it removes the record.</summary>
    public static Patch MarkNode(string? tag, string? socket) => Patch.Merge(new JsonObject
    {
        ["metadata"] = new JsonObject
        {
            ["labels"] = new JsonObject { [NodeLabel] = tag },
            ["annotations"] = new JsonObject { [SocketAnnotation] = socket },
        },
    });

    /// <summary>The patch that records only the socket, before a copy.</summary>
    public static Patch NoteSocket(string socket) =>
        Patch.Merge(new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [SocketAnnotation] = socket } } });

    public static string? TagOn(Node node) => node.Metadata.Labels?.GetValueOrDefault(NodeLabel);

    public static string NameOf(string program, string tag) => $"{Prefix}{program}:{tag}";

    public string NameOf(string program) => NameOf(program, Tag);

    /// <summary>The ConfigMap, with the labels that the operator watches.</summary>
    public JsonObject ToConfigMap(string inNamespace)
    {
        var data = new JsonObject { [TagKey] = Tag };
        foreach (var (key, digest) in Digests)
        {
            data[key] = digest;
        }

        var labels = new JsonObject { ["app.kubernetes.io/part-of"] = "peili", ["app.kubernetes.io/managed-by"] = Operator };
        return new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ConfigMap",
            ["metadata"] = new JsonObject { ["name"] = ConfigMap, ["namespace"] = inNamespace, ["labels"] = labels },
            ["data"] = data,
        };
    }
}
