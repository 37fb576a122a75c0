using System.Text.Json.Serialization;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Oci;

namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>A pod of any namespace. It is only read, and <see cref="PodIndex"/> keeps what counts of it.</summary>
internal sealed record WorkloadPod : ApiObject
{
    /// <summary>A CronJob names its Jobs after their time, in minutes since 1970.</summary>
    private const int MinScheduleDigits = 8;

    public AdmittedSpec? Spec { get; init; }

    public RunStatus? Status { get; init; }

    /// <summary>
    /// Returns the workload that the pod belongs to; null for none. ReplicaSets and Jobs are recognised by the names that their
    /// controllers give them, which spares reading them. Only the pods of Jobs count after they have ended.
    /// </summary>
    public (WorkloadKind Kind, NamespacedName Key)? FindWorkload()
    {
        var owner = Metadata.OwnerReferences?.FirstOrDefault(reference => reference.Controller == true);
        if (owner is null || (Status?.Phase is "Succeeded" or "Failed" && owner.Kind != "Job"))
        {
            return null;
        }

        var dash = Math.Max(owner.Name.LastIndexOf('-'), 0);
        var suffix = owner.Name[(dash + 1)..];
        var hash = Metadata.Labels?.GetValueOrDefault("pod-template-hash");
        return (owner.ApiVersion, owner.Kind) switch
        {
            ("apps/v1", "StatefulSet") => (WorkloadKind.StatefulSet, Named(owner.Name)),
            ("apps/v1", "DaemonSet") => (WorkloadKind.DaemonSet, Named(owner.Name)),
            ("apps/v1", "ReplicaSet") when suffix == hash => (WorkloadKind.Deployment, Named(owner.Name[..dash])),
            ("batch/v1", "Job") when suffix.Length >= MinScheduleDigits && suffix.All(char.IsAsciiDigit) =>
                (WorkloadKind.CronJob, Named(owner.Name[..dash])),
            _ => null,
        };

        NamespacedName Named(string name) => new(Metadata.Namespace, name);
    }

    /// <summary>Returns the images that kubelet would pull for the pod, and whether it has run each.</summary>
    public (string Reference, bool HasRun)[] ListImages()
    {
        var containers = (Spec?.InitContainers ?? []).Concat(Spec?.Containers ?? []).ToList();
        var run = containers.FindAll(HasRun);
        var ofContainers = containers.Select(container => (container.Image, container.ImagePullPolicy, HasRun: run.Contains(container)));
        var ofVolumes = (Spec?.Volumes ?? []).Where(volume => volume.Image is not null).Select(volume => (
            Image: volume.Image!.Reference,
            ImagePullPolicy: volume.Image.PullPolicy,
            HasRun: run.Exists(container => container.VolumeMounts?.Any(mount => mount.Name == volume.Name) == true)));
        return
        [
            .. ofContainers.Concat(ofVolumes).Where(image => image.ImagePullPolicy != "Never" && ImageSetValidation.IsImage(image.Image))
                .Select(image => (image.Image!, image.HasRun)),
        ];
    }

    /// <summary>
    /// The image of a running pod can be changed, and its status then describes the one before. The status may also have another name
    /// of the same image, so that is accepted in a pod that is known to be unchanged.
    /// </summary>
    private bool HasRun(AdmittedContainer container) =>
        (Status?.InitContainerStatuses ?? []).Concat(Status?.ContainerStatuses ?? []).Any(status =>
            status is { ImageId.Length: > 0, Image: not null } && status.Name == container.Name && container.Image is { } image
            && (Metadata.Generation == 1 || IsSameRepository(image, status.Image) || IsSameRepository(image, status.ImageId)));

    private static bool IsSameRepository(string one, string other) =>
        ImageReference.TryParse(one, out var first) && ImageReference.TryParse(other, out var second) && first.HasSameRepository(second);

    internal sealed record AdmittedSpec(
        IReadOnlyList<AdmittedContainer>? InitContainers, IReadOnlyList<AdmittedContainer>? Containers, IReadOnlyList<PodVolume>? Volumes);

    internal sealed record AdmittedContainer(string? Name, string? Image, string? ImagePullPolicy, IReadOnlyList<Mount>? VolumeMounts);

    internal sealed record Mount(string? Name);

    internal sealed record PodVolume(string? Name, Workload.ImageVolume? Image);

    internal sealed record RunStatus(
        string? Phase, IReadOnlyList<ContainerRun>? InitContainerStatuses, IReadOnlyList<ContainerRun>? ContainerStatuses);

    /// <summary>kubelet sets the ID once the container has been created, which follows the pull and its check of credentials.</summary>
    internal sealed record ContainerRun(string? Name, string? Image, [property: JsonPropertyName("imageID")] string? ImageId);
}
