using System.Text.Json.Serialization;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Common.Api;

/// <summary>The operator at a glance.</summary>
/// <param name="Replicas">How many are wanted; null where there is no Deployment, or it may not be read.</param>
/// <param name="Ready">How many of them are ready.</param>
/// <param name="Leader">The pod that leads; null where none does, or it may not be read.</param>
/// <param name="LeadsSince">Since when it leads.</param>
/// <param name="Renewed">When it last said that it does.</param>
/// <param name="LeaseSeconds">How long that is good for.</param>
/// <param name="Troubles">Why pods of it are not ready.</param>
internal sealed record OperatorOverview(
    int? Replicas, int Ready, string? Leader, DateTimeOffset? LeadsSince, DateTimeOffset? Renewed, int LeaseSeconds, IReadOnlyList<string> Troubles)
{
    /// <summary>How long a Lease is good for where it does not say.</summary>
    private const int UsualSeconds = 15;

    public OperatorOverview(Deployment? deployment, Lease? lease, IReadOnlyList<Pod>? pods)
        : this(
            deployment?.Metadata.Name is null ? null : deployment.Spec?.Replicas ?? 1,
            deployment?.Status?.ReadyReplicas ?? 0,
            lease?.Spec.HolderIdentity is { Length: > 0 } holder ? holder.Split('_')[0] : null,
            lease?.Spec.AcquireTime,
            lease?.Spec.RenewTime,
            lease?.Spec.LeaseDurationSeconds ?? UsualSeconds,
            [.. (pods ?? []).Where(pod => pod is { IsReady: false, Trouble: not null, Metadata.DeletionTimestamp: null })
                .Select(pod => $"{pod.Metadata.Name}: {pod.Trouble}")])
    {
        IsRolloutStuck = Troubles.Count > 0 && deployment?.Status is { } status && status.UpdatedReplicas < status.Replicas;
        LostNodes = FindLostNodes(pods ?? []);
        IsFromHelm = deployment is not null && HelmAdvice.IsReleased(deployment);
        LacksImage = pods?.Any(PodStartup.CannotPull) == true;
    }

    /// <summary>True if a Helm release has installed it.</summary>
    [JsonIgnore]
    public bool IsFromHelm { get; init; }

    /// <summary>True if a pod of it cannot pull its image.</summary>
    [JsonIgnore]
    public bool LacksImage { get; init; }

    /// <summary>The nodes that have a pod of the operator, and are not ready.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> LostNodes { get; } = [];

    /// <summary>True if pods of a former template remain, and a pod does not start.</summary>
    [JsonIgnore]
    public bool IsRolloutStuck { get; init; }

    /// <summary>True if pods start or stop, and none fails.</summary>
    [JsonIgnore]
    public bool IsStarting { get; init; }

    /// <summary>The reason why a running pod is not ready, from <see cref="OperatorLog"/>.</summary>
    [JsonIgnore]
    public string? ConnectionFault { get; init; }

    /// <summary>Returns the node of each replica that is not ready only because that node is not.</summary>
    public static List<string> FindLostNodes(IEnumerable<Pod> pods) =>
    [
        .. pods.Where(pod => pod is { IsOnLostNode: true, Metadata.DeletionTimestamp: null })
            .Select(pod => pod.Spec?.NodeName).OfType<string>(),
    ];

    /// <summary>Whether one leads, and says so.</summary>
    public bool Leads(DateTimeOffset now) => Leader is not null && Renewed is { } renewed && now - renewed < TimeSpan.FromSeconds(2 * LeaseSeconds);
}
