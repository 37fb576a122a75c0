using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Upgrades;

/// <summary>The CRD of 0.9.0 stores <c>privateImages: Serve</c> as a default. An upgrade removes it, unless somebody chose it.</summary>
public sealed class StoredServeTests(SharedControlPlane shared)
{
    private const string Serve = """{"privateImages":"Serve"}""";
    private const string Verified = """{"privateImages":"Verified"}""";
    private const string Helm = "create --field-manager=helm";
    private const string ServerSide = "apply --server-side";

    [Fact]
    public async Task Upgrade_removes_a_default_and_keeps_a_choice_also_after_a_rollback()
    {
        await using var scene = await UpgradeScene.StartAsync(shared);
        var defaults = await AddDefaultsAsync(scene);
        var chosen = await AddChoicesAsync(scene);

        await scene.UpgradeAsync();

        (await scene.ListServingAsync()).ShouldBe(chosen, ignoreOrder: true);
        foreach (var name in defaults)
        {
            await scene.Operator.EventAsync("DefaultRemoved", name);
        }

        // The rollback stores the default again with the next write.
        await scene.RollBackAsync();
        await scene.Operator.KubectlAsync("label", "registrymirrors", "--all", "written=again");
        await scene.WriteAsync("create", "created-meanwhile", "{}");
        await scene.UpgradeAsync();

        (await scene.ListServingAsync()).ShouldBe(chosen, ignoreOrder: true);
    }

    [Fact]
    public async Task Serve_that_is_chosen_after_the_upgrade_stays_also_after_a_rollback()
    {
        await using var scene = await UpgradeScene.StartAsync(shared);
        await scene.WriteAsync("create --field-manager=tool", "same-tool", "{}");
        await scene.WriteAsync("create --field-manager=tool", "same-tool-verified", Verified);
        await scene.WriteAsync("apply", "patched", "{}");
        await scene.UpgradeDefinitionAsync();
        await scene.WaitForNextSecondAsync();
        await scene.WriteAsync("create", "before-operator", Serve);
        await scene.Operator.StartOperatorAsync();
        (await scene.ListServingAsync()).ShouldBe(["before-operator"]);

        await scene.PatchAsync("same-tool", Serve, "tool");
        await scene.PatchAsync("same-tool-verified", Serve, "tool");
        await scene.PatchAsync("patched", Serve);
        await scene.WriteAsync("create", "created", Serve);
        await scene.WriteAsync("create", "copied", Serve, helmValues: "{}");
        string[] chosen = ["before-operator", "copied", "created", "patched", "same-tool", "same-tool-verified"];
        (await scene.ListServingAsync()).ShouldBe(chosen);

        await scene.RollBackAsync();
        await scene.WriteAsync("replace", "created", Serve);
        await scene.UpgradeAsync();
        (await scene.ListServingAsync()).ShouldBe(chosen);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task First_DaemonSet_lacks_the_default_whether_or_not_the_CRD_is_upgraded(bool upgradesDefinition)
    {
        await using var scene = await UpgradeScene.StartAsync(shared);
        await scene.Operator.AddNodeAsync("a");
        await scene.WriteAsync("create", "default", "{}");

        await (upgradesDefinition ? scene.UpgradeAsync() : scene.Operator.StartOperatorAsync());

        const string Name = "peili-default-kubeadm";
        await Eventually.IsTrueAsync(async () => await scene.Operator.DaemonSetAsync(Name) is not null, "there is a DaemonSet");
        (await scene.ListServingAsync()).Length.ShouldBe(upgradesDefinition ? 0 : 1);
        const string Fields = "jsonpath={.metadata.generation} {.spec.template.spec.containers[0].args}";
        var written = await scene.Operator.KubectlAsync("get", "daemonset", Name, "-n", OperatorScene.Namespace, "-o", Fields);
        written.ShouldStartWith("1 ");
        written.ShouldNotContain("--private-images");
    }

    private static async Task<string[]> AddDefaultsAsync(UpgradeScene scene)
    {
        await scene.WriteAsync("create", "created", "{}");
        await scene.WriteAsync("apply", "applied", "{}");
        await scene.WriteAsync(ServerSide, "server-side", "{}");
        await scene.WriteAsync(Helm, "helm", "{}", helmValues: "{}");
        await scene.WriteAsync(Helm, "damaged-values", "{}", helmValues: "{");

        // A choice by create looks like the default.
        await scene.WriteAsync("create", "without-trace", Serve);

        // Whoever removes a value owns the default that replaces it.
        await scene.WriteAsync("create", "left-manifest", "{}");
        await scene.WriteAsync("apply", "left-manifest", Verified);
        await scene.WriteAsync("apply", "left-manifest", "{}");
        return ["created", "applied", "server-side", "helm", "damaged-values", "without-trace", "left-manifest"];
    }

    private static async Task<string[]> AddChoicesAsync(UpgradeScene scene)
    {
        await scene.WriteAsync("apply", "in-manifest", Serve);
        await scene.WriteAsync(ServerSide, "in-server-side", Serve);
        await scene.WriteAsync(Helm, "in-values", Serve, helmValues: Serve);
        await scene.WriteAsync("apply", "patched", Verified);
        await scene.PatchAsync("patched", Serve);

        // The changelog's step.
        await scene.WriteAsync("create", "kept", "{}");
        await scene.WriteAsync($"{ServerSide} --field-manager=keep-serve", "kept", Serve);
        return ["in-manifest", "in-server-side", "in-values", "patched", "kept"];
    }
}
