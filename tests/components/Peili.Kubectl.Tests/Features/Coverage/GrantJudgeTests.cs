using System.Text.Json;
using Peili.AgentApi.Reports.Coverage;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary>The pods that count as evidence of a grant. In these tests the repository has had grants since 12:00.</summary>
public sealed class GrantJudgeTests
{
    private const string Image = "reg.test/app:1";

    private static readonly ImageUse s_use = new("app", Image);

    private static readonly NodeGroup s_nodes =
        new("linux", "amd64", new AgentSet("default", "kubeadm"), null, [new Node { Metadata = new ObjectMeta { Name = "node-a" } }]);

    private static readonly ImageCopies s_copies = ImageCopies.Of(Image, PullObstacle.None) with
    {
        Grant = ImageGrant.Credentials,
        GrantedSince = new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.Zero),
    };

    [Theory]
    [InlineData("11:59:00", 0, "Unknown")]
    [InlineData("11:59:55", 0, "Safe")]
    [InlineData("13:00:00", 0, "Safe")]
    [InlineData("13:00:00", 1, "Unknown")]
    public void A_pod_that_pulled_before_the_repository_had_grants_is_not_safe(string started, int restarts, string verdict) =>
        Judge(Pod("app", started, restarts: restarts)).Verdict.ToString().ShouldBe(verdict);

    [Theory]
    [InlineData("pay", "login", "Always", "Safe")]
    [InlineData("pay", "login", "IfNotPresent", "Unknown")]
    [InlineData("pay", "other", "Always", "Unknown")]
    [InlineData("shop", "login", "Always", "Unknown")]
    public void A_later_pull_counts_only_with_the_same_secret(string space, string secret, string policy, string verdict) =>
        Judge(Pod("app", "11:00:00"), Pod("grant", "13:00:00", space, secret, policy)).Verdict.ToString().ShouldBe(verdict);

    [Theory]
    [InlineData("None")]
    [InlineData("Credentials")]
    public void The_remedy_is_a_pull_with_the_secrets_of_the_workload(string grant)
    {
        var workload = new Workload("pay", "Pod", "app", Placement.Anywhere, [s_use]) { PullSecrets = ["login", "it's"] };

        var finding = PullJudge.Judge(workload, s_use, s_nodes, s_copies with { Grant = Enum.Parse<ImageGrant>(grant) });

        var command = finding.Remedy!.Split('\n')[1];
        command.ShouldMatch("^    kubectl run grant-[0-9a-f]{8} --namespace=pay --image=reg.test/app:1 --image-pull-policy=Always ");
        command.ShouldEndWith("""[{"name":"login"},{"name":"it\u0027s"}],"nodeName":"node-a"}}' --command -- true""");
    }

    [Theory]
    [InlineData("Safe")]
    [InlineData("Unknown", "login")]
    public void A_missing_grant_is_no_refusal_in_the_mode_Inspect(string verdict, params string[] secrets)
    {
        var workload = new Workload("pay", "Pod", "app", Placement.Anywhere, [s_use]) { PullSecrets = secrets };

        var finding = PullJudge.Judge(workload, s_use, s_nodes with { IsInspected = true }, s_copies with { Grant = ImageGrant.None });

        finding.Verdict.ToString().ShouldBe(verdict);
    }

    [Fact]
    public void One_image_gets_a_command_for_each_namespace()
    {
        var coverage = new CoverageReport([Cover("pay"), Cover("shop")], [], []);
        var report = new TextReport(color: false, width: null);

        CoverageTable.Write(report, coverage, hidesSafe: false);

        report.ToString().ShouldMatch("kubectl run .* --namespace=pay .*\n +kubectl run .* --namespace=shop ");

        static WorkloadCoverage Cover(string space)
        {
            var workload = new Workload(space, "Pod", "app", Placement.Anywhere, [s_use]) { PullSecrets = ["login"] };
            var (verdict, reason, remedy) = PullJudge.Judge(workload, s_use, s_nodes, s_copies);
            return new(space, "Pod", "app", verdict, [new(Image, ["app"], "linux/amd64", verdict, null, null, false, reason, remedy)]);
        }
    }

    private static CoverageFinding Judge(WorkloadObject pod, params WorkloadObject[] others)
    {
        var source = new WorkloadTree([pod], [pod, .. others]).ListSources().ShouldHaveSingleItem();
        var workload = new Workload("pay", "Pod", "app", Placement.Anywhere, [s_use])
        {
            PullSecrets = ["login"],
            Pulls = [.. source.PullingPods.Find(source, pod.PodSpec!)],
        };
        return PullJudge.Judge(workload, s_use, s_nodes, s_copies);
    }

    private static WorkloadObject Pod(
        string name, string started, string space = "pay", string secret = "login", string policy = "IfNotPresent", int restarts = 0)
    {
        var state = name == "grant" ? "terminated" : "running";
        var json = $$"""
            {
              "metadata": {"name": "{{name}}", "namespace": "{{space}}", "uid": "{{name}}", "creationTimestamp": "2026-01-01T10:00:00Z"},
              "spec": {
                "imagePullSecrets": [{"name": "{{secret}}"}],
                "containers": [{"name": "app", "image": "{{Image}}", "imagePullPolicy": "{{policy}}"}]
              },
              "status": {
                "containerStatuses": [
                  {"imageID": "sha256:1", "restartCount": {{restarts}}, "state": {"{{state}}": {"startedAt": "2026-01-01T{{started}}Z"} } }
                ]
              }
            }
            """;
        return WorkloadFields.Read(JsonSerializer.Deserialize(json, WorkloadJson.Default.WorkloadObject)!, "v1", "Pod");
    }
}
