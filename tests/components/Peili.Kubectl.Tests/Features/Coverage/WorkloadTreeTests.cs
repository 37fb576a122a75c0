using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubectl.Common.Workloads;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary>The sources of pods among objects. A template is written with the newest pod that was made of it in brackets.</summary>
public sealed class WorkloadTreeTests
{
    private const string AtZero = """{"spec": {"replicas": 0}}""";
    private const string Rollout = "argoproj.io/v1alpha1 Rollout api";

    [Fact]
    public void A_template_has_the_newest_pod_of_its_own_revision() => Describe(
        Create("apps/v1 Deployment web", null, "web:1"),
        Create("apps/v1 ReplicaSet web-old", "apps/v1 Deployment web", "web:0"),
        Create("apps/v1 ReplicaSet web-new", "apps/v1 Deployment web", "web:1"),
        Create("v1 Pod web-new-a", "apps/v1 ReplicaSet web-new", "web:1 proxy:1", CreatedIn(2001)),
        Create("v1 Pod web-new-b", "apps/v1 ReplicaSet web-new", "web:1 proxy:2", CreatedIn(2002)),
        Create("v1 Pod web-old-a", "apps/v1 ReplicaSet web-old", "web:0", CreatedIn(2003)))
        .ShouldBe("Deployment web: web:1 (web-new-b)");

    [Fact]
    public void Pods_of_an_earlier_template_count_too_but_do_not_stand_for_the_new_one() => Describe(
        Create("apps/v1 StatefulSet db", null, "db:2", """{"status": {"replicas": 1}}"""),
        Create("v1 Pod db-0", "apps/v1 StatefulSet db", "db:1"))
        .ShouldBe("StatefulSet db: db:2; StatefulSet db: db:1");

    [Fact]
    public void A_running_Job_keeps_its_image_when_its_CronJob_changes() => Describe(
        Create("batch/v1 CronJob night", null, "night:2"),
        Create("batch/v1 Job night-1", "batch/v1 CronJob night", "night:1"),
        Create("v1 Pod night-1-a", "batch/v1 Job night-1", "night:1"))
        .ShouldBe("CronJob night: night:2; CronJob night: night:1");

    [Fact]
    public void Custom_controllers_are_workloads_without_their_old_revisions() => Describe(
        Create("v1 Pod pg-1", "postgresql.cnpg.io/v1 Cluster pg", "pg:1"),
        Create("v1 Pod pg-2", "postgresql.cnpg.io/v1 Cluster pg", "pg:1"),
        Create("v1 Pod kv-0", "apps.kruise.io/v1beta1 StatefulSet kv", "kv:1"),
        Create(Rollout, null, "api:2"),
        Create("apps/v1 ReplicaSet api-new", Rollout, "api:2"),
        Create("apps/v1 ReplicaSet api-old", Rollout, "api:1", AtZero))
        .ShouldBe("Cluster pg: pg:1; Rollout api: api:2; StatefulSet kv: kv:1");

    [Fact]
    public void A_custom_controller_at_zero_counts_with_its_last_revision_or_its_own_template() => Describe(
        Create("apps/v1 ReplicaSet api-a", Rollout, "api:1", AtZero, Revision(10), CreatedIn(2001)),
        Create("apps/v1 ReplicaSet api-b", Rollout, "api:2", AtZero, Revision(9), CreatedIn(2002)),
        Create("apps.kruise.io/v1alpha1 CloneSet idle", null, "idle:1", AtZero),
        Create("keda.sh/v1alpha1 ScaledJob queue", null, "",
            """{"spec": {"jobTargetRef": {"template": {"spec": {"containers": [{"image": "queue:1"}]}}}}}"""))
        .ShouldBe("CloneSet idle: idle:1; Rollout api: api:1; ScaledJob queue: queue:1");

    [Fact]
    public void Every_template_of_a_custom_resource_counts() => Describe(
        Create("ray.io/v1 RayCluster train", null, "", """
            {"spec": {
              "headGroupSpec": {"template": {"spec": {"containers": [{"image": "head:1"}]}}},
              "workerGroupSpecs": [{"replicas": 0, "template": {"spec": {"containers": [{"image": "worker:1"}]}}}]}}
            """),
        Create("v1 Pod train-head", "ray.io/v1 RayCluster train", "head:1 scaler:1"))
        .ShouldBe("RayCluster train: head:1; RayCluster train: worker:1; RayCluster train: head:1 scaler:1");

    [Theory]
    [InlineData("""{"spec": {"podTemplate": {"spec": {"containers": [{"name": "completed-by-an-operator"}]}}}}""")]
    [InlineData("""{"spec": {"template": {"spec": {"containers": [null, 7], "nodeSelector": "text"}}}}""")]
    [InlineData("""{"spec": {"template": "text", "replicas": "many"}, "status": 3}""")]
    public void A_scalable_object_without_a_usable_template_or_a_pod_is_named(string fields)
    {
        WorkloadObject[] objects = [Create("corp.test/v1 Search logs", null, "", fields), Create("corp.test/v1 Ticket one", null, "")];
        var tree = new WorkloadTree(objects, objects);

        tree.ListSources().ShouldBeEmpty();
        tree.ListOpaque([("corp.test/v1", "Search")]).ShouldBe([objects[0]]);
    }

    [Fact]
    public void Static_pods_and_what_has_finished_are_no_workloads() => Describe(
        Create("v1 Pod etcd", "v1 Node node-a", "etcd:3"),
        Create("v1 Pod peili-guard", "peili.dev/v1alpha1 RegistryMirror default", "peili-agent:1"),
        Create("batch/v1 Job done", null, "job:1", """{"status": {"conditions": [{"type": "Complete", "status": "True"}]}}"""),
        Create("batch/v1 Job running", null, "job:2"),
        Create("v1 Pod ended", null, "shell:0", """{"status": {"phase": "Succeeded"}}"""),
        Create("v1 Pod bare", null, "shell:1"))
        .ShouldBe("Job running: job:2; Pod bare: shell:1");

    private static string CreatedIn(int year) => $$"""{"metadata": {"creationTimestamp": "{{year}}-01-01T00:00:00Z"} }""";

    private static string Revision(int number) => $$"""{"metadata": {"annotations": {"rollout.argoproj.io/revision": "{{number}}"} } }""";

    private static string Describe(params WorkloadObject[] objects) => string.Join("; ",
        from source in new WorkloadTree(objects, objects).ListSources()
        let pod = source.NewestPod is null ? "" : $" ({source.NewestPod.Metadata.Name})"
        select $"{source.Kind} {source.Name}: {source.Origin.PodSpec!.ToImagesKey()}{pod}");

    /// <param name="identity">Its apiVersion, kind and name.</param>
    /// <param name="owner">Those of its controller.</param>
    /// <param name="images">The images of its containers; empty for an object without a template.</param>
    /// <param name="additions">JSON with further fields.</param>
    private static WorkloadObject Create(string identity, string? owner, string images, params string[] additions)
    {
        var parts = identity.Split(' ');
        var containers = new JsonArray([.. images.Split(' ').Select(one => new JsonObject { ["image"] = one })]);
        var pod = new JsonObject { ["containers"] = containers };
        var item = new JsonObject { ["metadata"] = new JsonObject { ["name"] = parts[2], ["namespace"] = "shop", ["uid"] = parts[2] } };
        if (images.Length > 0)
        {
            item["spec"] = parts[1] == "Pod" ? pod : new JsonObject { ["template"] = new JsonObject { ["spec"] = pod } };
        }

        if (owner?.Split(' ') is [var version, var kind, var name])
        {
            item["metadata"]!["ownerReferences"] = new JsonArray(
                new JsonObject { ["apiVersion"] = version, ["kind"] = kind, ["name"] = name, ["uid"] = name, ["controller"] = true });
        }

        foreach (var (section, fields) in additions.SelectMany(json => JsonNode.Parse(json)!.AsObject()))
        {
            if (item[section] is not JsonObject existing)
            {
                item[section] = fields!.DeepClone();
                continue;
            }

            fields!.AsObject().ToList().ForEach(field => existing[field.Key] = field.Value!.DeepClone());
        }

        return WorkloadFields.Read(item.Deserialize(WorkloadJson.Default.WorkloadObject)!, parts[0], parts[1]);
    }
}
