using System.Text.Json;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.ImageSets;
using Peili.Operator.Features.ImageSets.Workloads;

namespace Peili.Operator.Tests.Features.ImageSets;

public sealed class WorkloadPodTests
{
    [Theory]
    [InlineData("apps/v1", "ReplicaSet", "my-cart-abc", "Running", "Deployment my-cart")]
    [InlineData("apps/v1", "ReplicaSet", "my-cart-abc", "Failed", null)]
    [InlineData("apps/v1", "ReplicaSet", "my-cart", "Running", null)]
    [InlineData("apps/v1", "StatefulSet", "db", "Pending", "StatefulSet db")]
    [InlineData("apps.other.test/v1", "StatefulSet", "db", "Running", null)]
    [InlineData("apps/v1", "DaemonSet", "logs", "Running", "DaemonSet logs")]
    [InlineData("batch/v1", "Job", "report-29975040", "Succeeded", "CronJob report")]
    [InlineData("batch/v1", "Job", "report-2", "Succeeded", null)]
    public void A_pod_belongs_to_the_workload_that_its_controller_is_named_after(
        string version, string kind, string owner, string phase, string? workload)
    {
        var pod = Read($$"""
            {"metadata": {"labels": {"pod-template-hash": "abc"},
              "ownerReferences": [{"apiVersion": "{{version}}", "kind": "{{kind}}", "name": "{{owner}}", "uid": "1", "controller": true}]},
             "status": {"phase": "{{phase}}"} }
            """);

        (pod.FindWorkload() is var (found, key) ? $"{found} {key.Name}" : null).ShouldBe(workload);
    }

    [Theory]
    [InlineData(2, "docker.io/library/redis:7", "docker.io/library/redis@sha256:1", true)]
    [InlineData(2, "sha256:2", "docker.io/library/redis@sha256:1", true)]
    [InlineData(1, "redis:7", "", false)]
    [InlineData(1, "mirror.test/redis:7", "mirror.test/redis@sha256:1", true)]
    [InlineData(2, "mirror.test/redis:7", "mirror.test/redis@sha256:1", false)]
    public void An_image_has_run_if_the_status_is_about_it_and_not_about_the_one_before_an_edit(
        int generation, string image, string id, bool hasRun)
    {
        var pod = Read($$"""
            {"metadata": {"generation": {{generation}} },
             "spec": {"containers": [{"name": "main", "image": "redis:7", "volumeMounts": [{"name": "used"}]}],
               "volumes": [{"name": "used", "image": {"reference": "data:1"} }, {"name": "unused", "image": {"reference": "data:2"} }]},
             "status": {"containerStatuses": [{"name": "main", "image": "{{image}}", "imageID": "{{WithWholeDigest(id)}}"}]} }
            """);

        pod.ListImages().ShouldBe([("redis:7", hasRun), ("data:1", hasRun), ("data:2", false)]);
    }

    [Theory]
    [InlineData("""{"observedGeneration": 2, "replicas": 2, "updatedReplicas": 2, "readyReplicas": 1}""", true)]
    [InlineData("""{"observedGeneration": 1, "replicas": 2, "updatedReplicas": 2, "readyReplicas": 2}""", false)]
    [InlineData("""{"observedGeneration": 2, "replicas": 3, "updatedReplicas": 1, "readyReplicas": 2}""", false)]
    [InlineData("""{"observedGeneration": 2, "currentNumberScheduled": 3, "updatedNumberScheduled": 1, "numberReady": 3}""", true)]
    public void Without_pods_a_template_has_run_if_more_pods_are_ready_than_outdated(string status, bool hasRun)
    {
        var json = $$"""{"metadata": {"generation": 2}, "status": {{status}} }""";

        Workload.Trim(JsonSerializer.Deserialize(json, WorkloadJson.Default.Workload)!).HasRunTemplate.ShouldBe(hasRun);
    }

    [Theory]
    [InlineData("redis:7", "cache.test/hub/library/redis:7", true)]
    [InlineData("redis", "cache.test:5000/redis:latest", true)]
    [InlineData("redis:7", "redis@sha256:1", true)]
    [InlineData("redis:7", "redis:7@sha256:1", true)]
    [InlineData("redis:7", "redis:6", false)]
    [InlineData("redis:7", "proxy:7", false)]
    [InlineData("redis@sha256:1", "redis@sha256:2", false)]
    public void A_rewritten_reference_has_the_same_name_and_version(string template, string admitted, bool isRewritten) =>
        ImageReferences.IsRewritten(WithWholeDigest(template), WithWholeDigest(admitted)).ShouldBe(isRewritten);

    private static string WithWholeDigest(string image) =>
        image.Replace("sha256:", "sha256:" + new string('0', 63), StringComparison.Ordinal);

    [Fact]
    public void An_image_stays_until_its_last_pod_is_gone()
    {
        var index = new PodIndex();
        var first = WorkloadPods.Running("cart", "cart:1");
        var second = first with { Metadata = first.Metadata with { Uid = "second" } };
        index.Set(first, default).ShouldBeTrue();
        index.Set(first, default).ShouldBeFalse();
        index.Set(second, default).ShouldBeFalse();

        index.Remove(first).ShouldBeFalse();
        index.ImagesOf(WorkloadKind.Deployment, new NamespacedName("shop", "cart")).ShouldHaveSingleItem();
        index.Remove(second).ShouldBeTrue();
        index.ImagesOf(WorkloadKind.Deployment, new NamespacedName("shop", "cart")).ShouldBeEmpty();
    }

    private static WorkloadPod Read(string json) => JsonSerializer.Deserialize(json, WorkloadJson.Default.WorkloadPod)!;
}
