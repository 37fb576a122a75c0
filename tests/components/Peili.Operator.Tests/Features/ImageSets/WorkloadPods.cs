using Peili.Kubernetes.Models;
using Peili.Operator.Features.ImageSets.Workloads;

namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>Pods of Deployments in the namespace shop.</summary>
internal static class WorkloadPods
{
    /// <summary>The one pod of a Deployment, which runs all its images.</summary>
    public static WorkloadPod Running(string deployment, params string[] images) => new()
    {
        Metadata = new ObjectMeta
        {
            Namespace = "shop",
            Uid = deployment,
            Labels = new Dictionary<string, string> { ["pod-template-hash"] = "abc" },
            OwnerReferences =
                [new() { ApiVersion = "apps/v1", Kind = "ReplicaSet", Name = $"{deployment}-abc", Uid = "", Controller = true }],
        },
        Spec = new(null, [.. images.Select(image => new WorkloadPod.AdmittedContainer(image, image, null, null))], null),
        Status = new("Running", null, [.. images.Select(image => new WorkloadPod.ContainerRun(image, image, "sha256:1"))]),
    };
}
