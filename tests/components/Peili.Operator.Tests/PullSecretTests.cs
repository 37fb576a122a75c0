using System.Text.Json.Nodes;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

public sealed class PullSecretTests(SharedControlPlane shared)
{
    private const string OnlySecrets = "-o=jsonpath={.items[*].spec.template.spec.imagePullSecrets[*].name}";

    [Fact]
    public async Task Agents_use_the_pull_secrets_of_the_operator_unless_they_have_their_own()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.StopOperatorAsync();
        await scene.KubectlAsync(
            "run", "operator", "-n", OperatorScene.Namespace, "--image=registry.test/peili-operator:1",
            """--overrides={"spec":{"imagePullSecrets":[{"name":"login"}]}}""");
        await scene.StartOperatorAsync(options => options with { PodName = "operator" });
        await scene.AddNodeAsync("a");

        await scene.ApplyAsync("default");
        await AgentsShouldHaveAsync("login");

        await scene.ApplyAsync("default", JsonNode.Parse("""{"agent":{"imagePullSecrets":[{"name":"own"}]}}""")!.AsObject());
        await AgentsShouldHaveAsync("own");

        Task AgentsShouldHaveAsync(string secret) => Eventually.IsTrueAsync(
            async () => await scene.KubectlAsync("get", "daemonsets", "-n", OperatorScene.Namespace, OnlySecrets) == secret,
            $"the agents have only {secret}");
    }
}
