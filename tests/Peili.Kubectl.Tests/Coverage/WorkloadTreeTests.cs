using Peili.Kubectl.Workloads;
using Peili.Kubernetes.Models;
using Peili.Operator.Resources;

namespace Peili.Kubectl.Tests.Coverage;

/// <summary>The workloads among objects, and their images.</summary>
public sealed class WorkloadTreeTests
{
    [Fact]
    public void Pods_add_injected_images_and_replace_rewritten_ones() => Describe(
        Create("Deployment", "web", null, "web:1"),
        Create("ReplicaSet", "web-old", "apps/v1 Deployment web", "web:0"),
        Create("ReplicaSet", "web-new", "apps/v1 Deployment web", "web:1"),
        Create("Pod", "web-new-a", "apps/v1 ReplicaSet web-new", "cache.test/web:1", "proxy:1"))
        .ShouldBe("Deployment web: cache.test/web:1 proxy:1");

    [Fact]
    public void A_template_that_is_newer_than_its_pods_counts_too() => Describe(
        Create("StatefulSet", "db", null, "db:2"),
        Create("Pod", "db-0", "apps/v1 StatefulSet db", "db:1"))
        .ShouldBe("StatefulSet db: db:2 db:1");

    [Fact]
    public void Custom_controllers_are_workloads_without_their_old_revisions() => Describe(
        Create("Pod", "pg-1", "postgresql.cnpg.io/v1 Cluster pg", "pg:1"),
        Create("Pod", "pg-2", "postgresql.cnpg.io/v1 Cluster pg", "pg:1"),
        Create("Pod", "kv-0", "apps.kruise.io/v1beta1 StatefulSet kv", "kv:1"),
        Create("ReplicaSet", "api-new", "argoproj.io/v1alpha1 Rollout api", "api:2"),
        Create("ReplicaSet", "api-old", "argoproj.io/v1alpha1 Rollout api", "api:1") is var old
            ? old with { Spec = old.Spec! with { Replicas = 0 } }
            : old)
        .ShouldBe("Cluster pg: pg:1; Rollout api: api:2; StatefulSet kv: kv:1");

    [Fact]
    public void Static_pods_and_finished_Jobs_are_no_workloads() => Describe(
        Create("Pod", "etcd", "v1 Node node-a", "etcd:3"),
        Create("Job", "done", null, "job:1")
            with
        { Status = new WorkloadStatus([new PodCondition { Type = "Complete", Status = "True" }]) },
        Create("Job", "running", null, "job:2"),
        Create("Pod", "bare", null, "shell:1"))
        .ShouldBe("Job running: job:2; Pod bare: shell:1");

    private static string Describe(params WorkloadObject[] objects) => string.Join("; ", WorkloadTree.Build(objects, objects)
        .Select(workload => $"{workload.Kind} {workload.Name}: {string.Join(' ', workload.Images.Select(use => use.Image))}"));

    private static WorkloadObject Create(string kind, string name, string? owner, params string[] images)
    {
        var pod = new WorkloadSpec { Containers = [.. images.Select((image, at) => new WorkloadSpec.Container($"c{at}", image, null))] };
        OwnerReference[] owners = owner?.Split(' ') is [var version, var ownerKind, var ownerName]
            ? [new OwnerReference { ApiVersion = version, Kind = ownerKind, Name = ownerName, Uid = ownerName, Controller = true }]
            : [];
        return new WorkloadObject
        {
            Kind = kind,
            Metadata = new ObjectMeta { Name = name, Namespace = "shop", Uid = name, OwnerReferences = owners },
            Spec = kind == "Pod" ? pod : new WorkloadSpec { Template = new WorkloadTemplate(pod) },
        };
    }
}
