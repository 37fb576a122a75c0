using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;
using Peili.Flavors;
using Peili.Kubernetes.Models;

namespace Peili.Crds.BuiltIn;

/// <summary>A node of the cluster.</summary>
[KubernetesEntity(Group = "", ApiVersion = "v1", Kind = "Node", PluralName = "nodes")]
[EntityScope(EntityScope.Cluster)]
internal sealed record Node : ApiObject
{
    public const string MirrorLabel = "peili.dev/mirror";
    public const string FlavorLabel = "peili.dev/flavor";

    /// <summary>The end of <see cref="FlavorVariant"/> on nodes whose agent cannot mount /etc/resolv.conf.</summary>
    public const string NoResolvConfSuffix = "-no-resolv-conf";

    public const string StartupTaint = "peili.dev/agent-not-ready";

    /// <summary>The same under the prefix by which Cluster Autoscaler knows taints that will go.</summary>
    public const string AutoscalerStartupTaint = "startup-taint.cluster-autoscaler.kubernetes.io/peili-agent-not-ready";

    /// <summary>The time in which a node that joins or restarts gets a working agent. Until then it is not reported as a problem.</summary>
    public static readonly TimeSpan StartupGrace = TimeSpan.FromMinutes(5);

    public NodeSpec? Spec { get; init; }

    public NodeStatus? Status { get; init; }

    /// <summary>Its name.</summary>
    public string Name => Metadata.Name ?? "";

    /// <summary>The RegistryMirror whose agent it has; null for none.</summary>
    public string? Mirror => Metadata.Labels?.GetValueOrDefault(MirrorLabel);

    /// <summary>The flavor that its agent was made for; null for none.</summary>
    public string? Flavor => FlavorOfVariant(FlavorVariant);

    /// <summary>The value of <see cref="FlavorLabel"/>, which selects its DaemonSet; null for none.</summary>
    [JsonIgnore]
    public string? FlavorVariant => Metadata.Labels?.GetValueOrDefault(FlavorLabel);

    [JsonIgnore]
    public bool LacksResolvConf => FlavorVariant?.EndsWith(NoResolvConfSuffix, StringComparison.Ordinal) == true;

    /// <summary>The zone that it stands in; empty where it is not known.</summary>
    public string Architecture => Status?.NodeInfo?.Architecture is { Length: > 0 } architecture ? architecture : "amd64";

    /// <summary>The platform of the images that it runs. Agents run only on Linux.</summary>
    public string Platform => Architecture switch
    {
        "amd64" => "linux/amd64",
        "arm64" => "linux/arm64",
        var other => $"linux/{other}",
    };

    public string Zone => Metadata.Labels?.GetValueOrDefault("topology.kubernetes.io/zone") ?? "";

    /// <summary>Whether it could run an agent at all, whatever its containerd is: a Linux machine of an architecture that there are images for.</summary>
    public bool CanRunAgents =>
        (Status?.NodeInfo?.OperatingSystem ?? Metadata.Labels?.GetValueOrDefault("kubernetes.io/os")) is null or "" or "linux"
        && (Status?.NodeInfo?.Architecture ?? Metadata.Labels?.GetValueOrDefault("kubernetes.io/arch")) is null or "" or "amd64" or "arm64"
        && !IsVirtual;

    /// <summary>True if a label marks it as a host of the API server or of etcd.</summary>
    [JsonIgnore]
    public bool IsControlPlane => HasApiServerRole || Metadata.Labels?.ContainsKey("node-role.kubernetes.io/etcd") == true;

    /// <summary>True if a label marks it as a host of the API server.</summary>
    [JsonIgnore]
    public bool HasApiServerRole => Metadata.Labels?.Keys.Any(label => label
        is "node-role.kubernetes.io/control-plane" or "node-role.kubernetes.io/controlplane" or "node-role.kubernetes.io/master"
        or "node.kubernetes.io/microk8s-controlplane") == true;

    /// <summary>The names in <c>metadata.managedFields</c>. A cache that drops those fields sets this first.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> FieldManagers
    {
        get => field ?? ReadFieldManagers();
        init;
    }

    public IReadOnlyList<Taint> Taints => Spec?.Taints ?? [];

    /// <summary>Whether its kubelet does not answer, so that no pod would start there.</summary>
    public bool IsUnreachable => Taints.Any(taint => taint.Key == "node.kubernetes.io/unreachable");

    /// <summary>True if the arguments of k3s name a credential provider. Its kubelet has no command line of its own.</summary>
    [JsonIgnore]
    public bool NamesCredentialProvider => Metadata.Annotations?.GetValueOrDefault("k3s.io/node-args")
        ?.Contains("image-credential-provider-", StringComparison.Ordinal) == true;

    /// <summary>True until a cloud controller, Karpenter or Cluster API has set its labels. Each removes its taint in that write.</summary>
    [JsonIgnore]
    public bool AwaitsLabels => Taints.Any(taint => taint.Key
        is "node.cloudprovider.kubernetes.io/uninitialized" or "karpenter.sh/unregistered" or "node.cluster.x-k8s.io/uninitialized");

    /// <summary>Whether it is about to go: cordoned, deleted, or being removed by Karpenter or Cluster Autoscaler, which taint a node and need not cordon it.</summary>
    public bool IsLeaving =>
        Spec?.Unschedulable == true || Metadata.DeletionTimestamp is not null
        || Taints.Any(IsRemovalTaint);

    /// <summary>Returns true for a taint by which an autoscaler marks a node that it removes.</summary>
    public static bool IsRemovalTaint(Taint taint) =>
        taint.Key is "karpenter.sh/disrupted" or "karpenter.sh/disruption" or "ToBeDeletedByClusterAutoscaler";

    /// <summary>Returns true during the <see cref="StartupGrace"/> after its registration.</summary>
    public bool IsJoining(DateTimeOffset now) => now - Metadata.CreationTimestamp < StartupGrace;

    public bool HasStartupTaint(string? further = null) => Taints.Any(taint => IsStartupTaint(taint, further));

    /// <summary>Whether a taint is one that goes once the node's agent serves.</summary>
    /// <param name="taint">The taint.</param>
    /// <param name="further">The key of one more that the operator was told of; null for none.</param>
    public static bool IsStartupTaint(Taint taint, string? further) => taint.Key is StartupTaint or AutoscalerStartupTaint || taint.Key == further;

    // Virtual Kubelet and what is made of it (ACI, Fargate-like nodes) take pods and have no containerd.
    private bool IsVirtual => Metadata.Labels?.GetValueOrDefault("type") == "virtual-kubelet" || Taints.Any(taint => taint.Key == "virtual-kubelet.io/provider");

    /// <summary>The address of its agent, as the kubelet chooses status.hostIP: an InternalIP, else an ExternalIP. Null for none.</summary>
    public IPAddress? Address => AddressOf("InternalIP") ?? AddressOf("ExternalIP");

    /// <summary>What tells its flavor.</summary>
    public NodeFacts Facts => new()
    {
        Name = Name,
        ProviderId = Spec?.ProviderId ?? "",
        OsImage = Status?.NodeInfo?.OsImage ?? "",
        ContainerRuntimeVersion = Status?.NodeInfo?.ContainerRuntimeVersion ?? "",
        KubeletVersion = Status?.NodeInfo?.KubeletVersion ?? "",
        FieldManagers = FieldManagers,
        Labels = Metadata.Labels ?? new Dictionary<string, string>(),
        Annotations = Metadata.Annotations ?? new Dictionary<string, string>(),
    };

    private string[] ReadFieldManagers()
    {
        if (Metadata.Unknown is not { } fields || !fields.TryGetValue("managedFields", out var entries)
            || entries.ValueKind != JsonValueKind.Array)
        {
            return [];
        }

        var names = entries.EnumerateArray().Select(entry => entry.TryGetProperty("manager", out var name) ? name.GetString() : null);
        return [.. names.OfType<string>()];
    }

    private IPAddress? AddressOf(string type) => (Status?.Addresses ?? []).Where(address => address.Type == type)
        .Select(address => IPAddress.TryParse(address.Address, out var parsed) ? parsed : null)
            .FirstOrDefault(address => address is not null);

    /// <summary>Returns the flavor in a value of <see cref="FlavorLabel"/>.</summary>
    public static string? FlavorOfVariant(string? variant) =>
        variant?.EndsWith(NoResolvConfSuffix, StringComparison.Ordinal) == true ? variant[..^NoResolvConfSuffix.Length] : variant;
}
