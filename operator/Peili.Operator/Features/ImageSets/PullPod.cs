using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Manifests;

namespace Peili.Operator.Features.ImageSets;

/// <summary>The pod that has one node's kubelet pull images, for an ImageSet or a provider check.</summary>
internal static class PullPod
{
    /// <summary>Names the ImageSet of a pod.</summary>
    public const string SetLabel = "peili.dev/imageset";

    /// <summary>The ConfigMap with <see cref="ExitProgram"/>.</summary>
    public const string ProgramName = "peili-pull";

    private const string NameLabel = "app.kubernetes.io/name";
    private const string Program = "exit";
    private const string ContainerPrefix = "image-";

    /// <summary>Time in which a kubelet that lives takes notice of a pod.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    /// <summary>Renders the ConfigMap.</summary>
    public static JsonObject RenderProgram(string inNamespace)
    {
        var map = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "ConfigMap" }.Named(inNamespace, ProgramName);
        map["binaryData"] = new JsonObject([.. ExitProgram.All.Select(program => KeyValuePair.Create(program.Key, (JsonNode?)Convert.ToBase64String(program.Value)))]);
        return map;
    }

    /// <summary>The name of the pod of a set on a node.</summary>
    public static string NameOf(string set, string node) => $"peili-pull-{set}-{HashOf(node)}";

    /// <summary>The name of the container for an image.</summary>
    public static string ContainerOf(string image) => $"{ContainerPrefix}{HashOf(image)}";

    /// <summary>Whether <see cref="ContainerOf"/> has made a name.</summary>
    public static bool IsContainerOfImage(string name) => name.StartsWith(ContainerPrefix, StringComparison.Ordinal);

    /// <summary>Maps the names of containers to their images.</summary>
    public static Dictionary<string, string> ContainersOf(IEnumerable<string> images) =>
        images.ToDictionary(ContainerOf, StringComparer.Ordinal);

    /// <summary>The name of a pod's node.</summary>
    public static string NodeOf(Pod pod) => pod.Spec?.NodeName ?? "";

    /// <summary>Returns true for a pod that mounts the ConfigMap.</summary>
    public static bool UsesProgram(Pod pod) => pod.Metadata.Labels?.GetValueOrDefault(NameLabel) == ProgramName;

    /// <summary>Renders the pod of a set. It goes with its ImageSet.</summary>
    /// <param name="set">The ImageSet.</param>
    /// <param name="node">The node.</param>
    /// <param name="pulls">The images to pull, and how.</param>
    /// <param name="inNamespace">The operator's namespace.</param>
    /// <param name="agent">Settings of the node's agent pod: its labels and annotations, which policies may require.</param>
    public static JsonObject Render(ImageSet set, Node node, PodProgress pulls, string inNamespace, AgentSpec agent)
    {
        var containers = pulls.Images.Select(image => (
            Name: ContainerOf(image),
            Image: pulls.ByDigest.GetValueOrDefault(image, image),
            AsksRegistry: pulls.Followed.Contains(image) || pulls.Checks.Contains(image) || pulls.Verifies.Contains(image)));
        var key = new NamespacedName(inNamespace, NameOf(set.Key.Name, node.Name));
        var pod = Render(key, (SetLabel, set.Key.Name), node, containers, agent);
        SetOwner(pod, CrdKinds.ImageSet, set);
        string[] secrets = [.. set.Spec.ImagePullSecrets.Select(secret => secret.Name)];
        if (secrets.Length > 0)
        {
            pod["spec"]!["imagePullSecrets"] = new JsonArray([.. secrets.Select(secret => new JsonObject { ["name"] = secret })]);
        }

        return pod;
    }

    /// <summary>
    /// Renders a pod without secrets. The images are those of containers: admission policies do not see image volumes, and kubelet pulls
    /// them all at once.
    /// </summary>
    public static JsonObject Render(
        NamespacedName key,
        (string Key, string Value) label,
        Node node,
        IEnumerable<(string Name, string Image, bool AsksRegistry)> containers,
        AgentSpec agent)
    {
        var pod = Manifest.Read("imagepull.yaml").Named(key.Namespace!, key.Name, label, (NameLabel, ProgramName));

        // kubectl drain and Cluster Autoscaler stop at pods that nobody would create again.
        pod["metadata"]!["annotations"] = new JsonObject { ["cluster-autoscaler.kubernetes.io/safe-to-evict"] = "true" };
        AgentPod.Mark(pod, agent);
        var spec = pod["spec"]!;
        spec["nodeName"] = node.Name;
        var template = spec["containers"]![0]!;
        spec["containers"] = new JsonArray([.. containers.Select(container =>
        {
            var pulled = template.DeepClone();
            pulled["name"] = container.Name;
            pulled["image"] = container.Image;
            pulled["imagePullPolicy"] = container.AsksRegistry ? "Always" : "IfNotPresent";
            return pulled;
        })]);
        spec["volumes"]![0]!["configMap"]!["items"] = new JsonArray(new JsonObject { ["key"] = node.Architecture, ["path"] = Program });
        return pod;
    }

    /// <summary>Has Kubernetes delete a rendered pod with its owner.</summary>
    public static void SetOwner<T>(JsonObject pod, ResourceKind<T> kind, T owner)
        where T : ApiObject => pod["metadata"]!["ownerReferences"] = new JsonArray(new JsonObject
        {
            ["apiVersion"] = kind.ApiVersion,
            ["kind"] = kind.Kind,
            ["name"] = owner.Metadata.Name,
            ["uid"] = owner.Metadata.Uid,
            ["controller"] = true,
        });

    /// <summary>Reads the reference that a pod was admitted with for an image; empty if it is the one in the spec.</summary>
    /// <param name="pod">The whole pod.</param>
    /// <param name="image">The reference, as in the spec.</param>
    public static string AdmittedAs(ApiObject pod, string image)
    {
        var name = ContainerOf(image);
        var admitted = pod.Unknown!["spec"].GetProperty("containers").EnumerateArray()
            .Where(container => container.GetProperty("name").ValueEquals(name))
            .Select(container => container.GetProperty("image").GetString()).FirstOrDefault();
        return admitted is null || admitted == image ? "" : admitted;
    }

    /// <summary>Reads how far the images of a pod are; images that are no longer in the set are left out.</summary>
    /// <param name="pod">The pod.</param>
    /// <param name="images">The result of <see cref="ContainersOf"/> for its ImageSet.</param>
    /// <param name="now">The time.</param>
    public static IReadOnlyList<PullResult> Read(Pod pod, IReadOnlyDictionary<string, string> images, DateTimeOffset now)
    {
        var containers = (pod.Status?.ContainerStatuses ?? []).ToDictionary(status => status.Name, StringComparer.Ordinal);

        // The kubelet refuses or evicts a pod as a whole when its disk is full, or it has too many pods.
        var (reason, message) = pod.Status is { Phase: "Failed" } failed ? (failed.Reason ?? "Failed", failed.Message ?? "the kubelet refuses the pod")
            : containers.Count == 0 && now - pod.Metadata.CreationTimestamp > s_patience ? ("KubeletSilent", "the kubelet does not start the pod")
            : (null, "");
        return
        [
            .. (pod.Spec?.Containers ?? []).Select(container => container.Name ?? "").Where(images.ContainsKey)
                .Select(name => Read(images[name], containers.GetValueOrDefault(name)))
                .Select(result => result.IsSettled ? result : result with { Reason = reason, Message = message }),
        ];
    }

    private static PullResult Read(string image, ContainerStatus? container) => container?.State switch
    {
        { Terminated: { Reason: "ContainerStatusUnknown" or "DeadlineExceeded" } lost } => new PullResult(image, IsPulled: false, lost.Reason, lost.Message ?? "the pull does not end"),

        // Whatever became of the program: the kubelet pulls before it creates a container.
        { Terminated: not null } or { Running: not null } or { Waiting.Reason: "CreateContainerConfigError" or "CreateContainerError" or "RunContainerError" or "CrashLoopBackOff" } =>
            new PullResult(image, IsPulled: true) { ImageId = container.ImageID ?? "" },

        // Other pods have used up kubelet's pull rate. It tries again by itself.
        { Waiting.Message: { } error } when error.Contains("pull QPS exceeded", StringComparison.Ordinal) => new(image, IsPulled: false),
        { Waiting: { Reason: not (null or "" or "ContainerCreating" or "PodInitializing") } waiting } => new PullResult(image, IsPulled: false, waiting.Reason, waiting.Message ?? ""),
        _ => new PullResult(image, IsPulled: false),
    };

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..12];
}
