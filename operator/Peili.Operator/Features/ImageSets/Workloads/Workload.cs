using System.Text.Json.Serialization;
using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>A Deployment, StatefulSet, DaemonSet or CronJob. The cache holds only what <see cref="Trim"/> leaves of it.</summary>
internal sealed record Workload : ApiObject
{
    public WorkloadSpec? Spec { get; init; }

    public WorkloadStatus? Status { get; init; }

    /// <summary>The images of its pod template.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Images { get; init; } = [];

    /// <summary>Whether pods of an earlier template may still run.</summary>
    [JsonIgnore]
    public bool IsRolling { get; init; }

    /// <summary>Whether its status proves that a pod of the current template has run.</summary>
    [JsonIgnore]
    public bool HasRunTemplate { get; init; }

    /// <summary>Keeps name, labels and images. Images that no kubelet would pull are left out.</summary>
    public static Workload Trim(Workload whole)
    {
        var pod = (whole.Spec?.JobTemplate?.Spec ?? whole.Spec)?.Template?.Spec;
        var images = (pod?.InitContainers ?? []).Concat(pod?.Containers ?? [])
            .Select(container => (Reference: container.Image, Policy: container.ImagePullPolicy))
            .Concat((pod?.Volumes ?? []).Select(volume => (Reference: volume.Image?.Reference, Policy: volume.Image?.PullPolicy)))
            .Where(image => image.Policy != "Never" && ImageSetValidation.IsImage(image.Reference));
        var meta = whole.Metadata;
        return new Workload
        {
            Metadata = new ObjectMeta
            {
                Name = meta.Name,
                Namespace = meta.Namespace,
                Uid = meta.Uid,
                ResourceVersion = meta.ResourceVersion,
                Labels = meta.Labels,
            },
            Images = images.Select(image => image.Reference!).ToArray(),
            IsRolling = whole is { Spec.JobTemplate: null, Status: { } status } && (status.ObservedGeneration < meta.Generation
                || status.UpdatedReplicas < status.Replicas || status.UpdatedNumberScheduled < status.CurrentNumberScheduled),
            HasRunTemplate = whole.Status is { } observed && ProvesRun(observed, meta.Generation, whole.Spec?.JobTemplate is not null),
        };
    }

    /// <summary>More pods are ready than are outdated. The status of a CronJob does not tell which template has succeeded.</summary>
    private static bool ProvesRun(WorkloadStatus status, long? generation, bool isCronJob) => isCronJob
        ? generation == 1 && status.LastSuccessfulTime is not null
        : status.ObservedGeneration == generation && (status.ReadyReplicas > Math.Max(status.Replicas - status.UpdatedReplicas, 0)
            || status.NumberReady > Math.Max(status.CurrentNumberScheduled - status.UpdatedNumberScheduled, 0));

    /// <summary>A CronJob has its pod template in the template of its Jobs.</summary>
    internal sealed record WorkloadSpec(PodTemplate? Template, JobTemplate? JobTemplate);

    internal sealed record JobTemplate(WorkloadSpec? Spec);

    internal sealed record PodTemplate(TemplateSpec? Spec);

    internal sealed record TemplateSpec(
        IReadOnlyList<TemplateContainer>? InitContainers, IReadOnlyList<TemplateContainer>? Containers, IReadOnlyList<Volume>? Volumes);

    internal sealed record TemplateContainer(string? Image, string? ImagePullPolicy);

    internal sealed record Volume(ImageVolume? Image);

    internal sealed record ImageVolume(string? Reference, string? PullPolicy);

    /// <summary>Deployments and StatefulSets count replicas, and DaemonSets count nodes.</summary>
    internal sealed record WorkloadStatus(
        long ObservedGeneration,
        int Replicas,
        int UpdatedReplicas,
        int ReadyReplicas,
        int CurrentNumberScheduled,
        int UpdatedNumberScheduled,
        int NumberReady,
        string? LastSuccessfulTime);
}
