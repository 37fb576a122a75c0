using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Features.ImageSets;
using Peili.Operator.Features.ProviderChecks;

namespace Peili.Operator.Tests.Features.ProviderChecks;

/// <summary>The pods and the results that count for a provider check.</summary>
public sealed class CheckPodTests
{
    private static readonly AgentSpec s_agent = new() { ImagePullSecrets = [new() { Name = "own" }] };

    private static readonly JsonObject s_pod = CheckPod.Render(
        new("peili-system", "check"),
        new RegistryMirror { Metadata = new() { Name = "default" }, Spec = new() { Agent = s_agent } },
        new Node { Metadata = new() { Name = "a" } },
        $"registry.test/team/app@sha256:{new string('1', 64)}");

    [Fact]
    public void Pod_asks_the_registry_and_lacks_the_secrets_of_the_agent()
    {
        s_pod["spec"]!["imagePullSecrets"].ShouldBeNull();
        ((string?)s_pod["spec"]!["containers"]![0]!["imagePullPolicy"]).ShouldBe("Always");
    }

    [Theory]
    [InlineData(false, "imagePullSecrets", """[{"name": "login"}]""")]
    [InlineData(false, "serviceAccountName", "\"tenant\"")]
    [InlineData(false, "nodeName", "\"b\"")]
    [InlineData(true, "image", "\"mirror.test/team/app:1\"")]
    [InlineData(true, "imagePullPolicy", "\"IfNotPresent\"")]
    public void Change_of_the_pull_by_admission_is_found(bool isOfContainer, string field, string value)
    {
        var change = FindChange(spec => (isOfContainer ? spec["containers"]![0]! : spec)[field] = JsonNode.Parse(value));

        change.ShouldNotBeNull().ShouldContain(field);
    }

    [Fact]
    public void Sidecar_is_no_change() =>
        FindChange(spec => spec["containers"]!.AsArray().Insert(0, new JsonObject { ["name"] = "proxy" })).ShouldBeNull();

    [Theory]
    [InlineData("ErrImagePull", "failed to resolve reference: unexpected status from HEAD request: 403 Forbidden", CheckResult.Denied)]
    [InlineData("ErrImagePull", "rpc error: code = NotFound desc = failed to resolve reference: not found", CheckResult.NotFound)]
    [InlineData("ErrImagePull", "failed to resolve reference: connect: connection refused", CheckResult.Void)]
    [InlineData("ErrImagePull", "failed to resolve reference: unexpected status: 429 Too Many Requests", CheckResult.Void)]
    [InlineData("Evicted", "The node had condition: [DiskPressure].", CheckResult.Void)]
    public void Only_an_answer_of_the_registry_is_a_result(string reason, string message, CheckResult expected) =>
        CheckPod.ResultOf(new PullResult("image", IsPulled: false, reason, message)).ShouldBe(expected);

    private static string? FindChange(Action<JsonNode> admit)
    {
        var admitted = s_pod.DeepClone();
        admit(admitted["spec"]!);
        return CheckPod.FindChange(s_pod, admitted.Deserialize(OperatorJson.Default.ApiObject)!);
    }
}
