using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Settings;

public sealed class AdditionalMirrorTests(SharedControlPlane shared)
{
    [Fact]
    public async Task Cache_below_v2_is_reported_until_it_has_overridePath()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        var cache = new JsonObject { ["url"] = "https://cache.test/v2/hub" };
        var spec = new JsonObject { ["additionalMirrors"] = new JsonArray(cache) };

        await scene.ApplyAsync("default", spec);
        await scene.MirrorsAsync();
        (await ReadConfigurationAsync(scene)).ShouldBe("""{"mirror":[{"url":"https://cache.test/v2/hub"}]}""");
        await scene.ConditionAsync("Degraded", "True", reason: "IneffectiveSetting");

        cache["overridePath"] = true;
        await scene.ApplyAsync("default", spec);
        await scene.ConditionAsync("Degraded", "False", reason: "AsExpected");
        (await ReadConfigurationAsync(scene)).ShouldBe("""{"mirror":[{"url":"https://cache.test/v2/hub","override-path":true}]}""");
    }

    [Fact]
    public async Task Secret_of_a_removed_cache_stays_until_no_agent_mounts_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default", JsonNode.Parse("""{"additionalMirrors":[{"url":"https://cache.test"}]}""")!.AsObject());
        await scene.MirrorsAsync();
        await scene.AddAgentPodAsync("a", "ContainerCreating");
        await scene.KubectlAsync("annotate", "pod", "agent-a", "-n", OperatorScene.Namespace, "peili.dev/configuration=1");
        var cache = scene.Services.GetRequiredService<ClusterCache>();
        await Eventually.IsTrueAsync(() => cache.AgentPodOn("a")?.Metadata.Annotations is not null, "the operator has the pod");

        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        (await ReadConfigurationAsync(scene)).ShouldNotBeNull();

        await scene.RemovePodAsync("agent-a");
        await Eventually.IsTrueAsync(async () => await ReadConfigurationAsync(scene) is null, "the Secret is deleted");
    }

    private static async Task<string?> ReadConfigurationAsync(OperatorScene scene)
    {
        var name = new NamespacedName(OperatorScene.Namespace, "peili-mirror-default");
        var secret = await scene.Client.GetAsync(Kinds.Secret, name, TestContext.Current.CancellationToken);
        return secret?.Text("agent.yaml");
    }
}
