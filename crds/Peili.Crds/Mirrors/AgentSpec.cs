using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Settings of the agent pods.</summary>
public sealed record AgentSpec
{
    /// <summary>Image of the agents. Defaults to the image of the operator's release. At most 512 characters.</summary>
    [Length(512)]
    [Pattern("^$|" + Patterns.ImageReference, Patterns.ImageReferenceMessage)]
    public string Image { get; init => field = value ?? ""; } = "";

    /// <summary>
    /// Copying of the agents' image to a node that cannot pull it, such as a new node during an outage. OnPullFailure copies it from
    /// another node, through the API server. Images that kubectl peili install brought are always copied. Defaults to Never.
    /// </summary>
    public ImageDeliveryMode ImageDelivery { get; init; }

    /// <summary>
    /// Resource requests and limits of the agent container. Defaults to requests of 100m CPU and 64Mi, a memory limit of 256Mi and no CPU
    /// limit. A default is adjusted so that no request exceeds its limit.
    /// </summary>
    public ResourceRequirements Resources { get; init => field = value ?? new ResourceRequirements(); } = new();

    /// <summary>Minimum level of the agents' log: Debug, Information, Warning or Error. Defaults to Information.</summary>
    public AgentLogLevel LogLevel { get; init; }

    /// <summary>Additional environment variables of the agent container, such as HTTPS_PROXY. At most 64.</summary>
    [Items(64, Keys = ["name"])]
    public IReadOnlyList<EnvVar> Env { get; init => field = value ?? []; } = [];

    /// <summary>
    /// PriorityClass of the agent pods. Defaults to system-node-critical. On clusters that restrict this class, such as GKE, the ResourceQuota peili-critical-pods of the manifests
    /// admits it. At most 253 characters.
    /// </summary>
    [Length(253)]
    [Pattern("^$|" + Patterns.ObjectName, Patterns.ObjectNameMessage)]
    public string PriorityClassName { get; init => field = value ?? ""; } = "";

    /// <summary>Secrets in the operator's namespace for pulling the agents' image. If empty, the operator's own. At most 16.</summary>
    [Items(16, Keys = ["name"])]
    public IReadOnlyList<LocalObjectReference> ImagePullSecrets { get; init => field = value ?? []; } = [];

    /// <summary>Additional labels of the agent pods. Labels of the operator take precedence. At most 32, each value of at most 63 characters.</summary>
    [Properties(32)]
    [Length(63)]
    [Pattern(Patterns.LabelValue, Patterns.LabelValueMessage)]
    [Rule("self.all(name, name.size() <= 317 && name.matches(r'" + Patterns.LabelKey + "'))", Patterns.LabelKeyMessage)]
    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? new Dictionary<string, string>(); } = new Dictionary<string, string>();

    /// <summary>Additional annotations of the agent pods. Annotations of the operator take precedence. At most 32, each value of at most 1024 characters.</summary>
    [Properties(32)]
    [Length(1024)]
    [Rule("self.all(name, name.size() <= 317 && name.matches(r'" + Patterns.LabelKey + "'))", Patterns.LabelKeyMessage)]
    public IReadOnlyDictionary<string, string> Annotations { get; init => field = value ?? new Dictionary<string, string>(); } = new Dictionary<string, string>();
}
