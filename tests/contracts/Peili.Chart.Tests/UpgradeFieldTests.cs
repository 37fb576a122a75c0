using Peili.Chart.Tests.Support;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Chart.Tests;

/// <summary>An upgrade sets the fields that the values name, removes those that left the values, and keeps all others.</summary>
[Tier(Tier.E2E)]
public sealed class UpgradeFieldTests(ITestOutputHelper output)
{
    private const string Prefixes = """["local.peili.invalid","reg.test/app"]""";

    [Theory]
    [ClassData(typeof(Helms))]
    public async Task Upgrades_change_only_the_fields_that_the_values_name(string helm)
    {
        await using var cluster = await ChartCluster.StartAsync(new Helm(helm), output);
        await CheckFirstUpgradeAsync(cluster, ChartCluster.Folder);

        // The last value of a section leaves, and a patch contradicts an unchanged value.
        await PatchAsync(cluster, """{"mode":"Inspect"}""");
        await UpgradeAsync(cluster, """{"mode":"Mirror"}""");
        (await ReadAsync(cluster, "mode", "loadedImages.maxSize", "loadedImages.prefixes")).ShouldBe(["Mirror", "20Gi", Prefixes]);

        await UpgradeAsync(cluster, """{"loadedImages":{"prefixes":["other.test"]}}""");
        (await ReadAsync(cluster, "privateImages", "loadedImages.prefixes")).ShouldBe(["Verified", """["other.test"]"""]);

        await cluster.HelmAsync("rollback", "peili", "1");
        (await ReadAsync(cluster, "mode", "privateImages", "loadedImages.prefixes"))
            .ShouldBe(["Inspect", "Verified", """["local.peili.invalid"]"""]);
    }

    [Theory]
    [MemberData(nameof(InstallTests.OlderVersions), MemberType = typeof(InstallTests))]
    public async Task First_upgrade_of_a_RegistryMirror_from_a_hook_changes_only_those_fields(string helm)
    {
        using var withHooks = await HookChart.ExtractAsync();
        await using var cluster = await ChartCluster.StartAsync(new Helm(helm), output);

        await CheckFirstUpgradeAsync(cluster, withHooks.Folder);
    }

    /// <summary>Helm 4 and Flux wait for the RegistryMirror between the two Jobs.</summary>
    [Fact]
    public async Task Before_Helm_applies_former_fields_go_unless_that_widens_the_scope_or_is_invalid()
    {
        await using var cluster = await ChartCluster.StartAsync(Helm.Four, output);
        const string Mirrors = """
            registryMirrors={
              "bad": {"agent": {"image": "mistyped.test/agent:1"}, "nodeSelector": {"pool": "a"}},
              "cached": {"upstreamFallback": false, "additionalMirrors": [{"url": "http://cache.test"}], "nodeSelector": {"pool": "e"}},
              "moved": {"agent": {"image": "mistyped.test/agent:1"}, "nodeSelector": {"pool": "b"}, "mode": "Inspect"},
              "ports": {"ports": {"registry": 29951, "peer": 30000}, "nodeSelector": {"pool": "c"}},
              "ready": {"nodeSelector": {"pool": "d"}, "mode": "Inspect", "agent": {"image": "own.test/agent:1"}}}
            """;
        await cluster.HelmAsync("install", "peili", ChartCluster.Folder, "--create-namespace", "--set-json", Mirrors);
        const string Ready = """
            {"status": {"conditions": [
              {"type": "Ready", "status": "True", "reason": "Inspected", "message": "", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}
            """;
        await cluster.KubectlAsync("patch", "registrymirror", "ready", "--subresource=status", "--type=merge", "-p", Ready);
        const string Next = """
            {"bad": {}, "moved": {"nodeSelector": {"zone": "b"}}, "ports": {"ports": {"registry": 30001}}, "ready": {},
             "cached": {"resolveTags": "Never"}}
            """;

        await cluster.RunJobAsync("sync", "--prepare", "--helm-release=peili-system/peili", $"--registry-mirrors={Next}");

        const string Fields = "{range .items[*]}{.spec.agent.image} {.spec.nodeSelector.*} {.spec.mode} {.spec.ports.peer}|{end}";
        (await cluster.KubectlAsync("get", "registrymirrors", "-o", $"jsonpath={Fields}"))
            .ShouldBe("  Mirror 29951| e Mirror 29951| b Inspect 29951| c Mirror 30000|own.test/agent:1 d Inspect 29951|");
        const string Sources = "{.spec.upstreamFallback} {.spec.additionalMirrors[*].url}";
        (await cluster.KubectlAsync("get", "registrymirror", "cached", "-o", $"jsonpath={Sources}")).ShouldBe("false http://cache.test");
    }

    private static async Task CheckFirstUpgradeAsync(ChartCluster cluster, string installedChart)
    {
        const string First = """{"mode":"Inspect","resolveTags":"Never","registries":["quay.io"],"nodeSelector":{"pool":"a"}}""";
        await cluster.HelmAsync("install", "peili", installedChart, "--create-namespace", "--set-json", $"registryMirrors.default={First}");
        await PatchAsync(cluster, $$"""{"loadedImages":{"prefixes":{{Prefixes}}},"privateImages":"Verified"}""");

        await UpgradeAsync(cluster, """{"mode":"Mirror","loadedImages":{"maxSize":"1Gi"}}""");

        (await ReadAsync(cluster, "mode", "loadedImages.maxSize")).ShouldBe(["Mirror", "1Gi"]);
        (await ReadAsync(cluster, "resolveTags", "registries", "nodeSelector")).ShouldBe(["WhenUpstreamDown", "", ""]);
        (await ReadAsync(cluster, "privateImages", "loadedImages.prefixes")).ShouldBe(["Verified", Prefixes]);
    }

    private static Task<string> UpgradeAsync(ChartCluster cluster, string spec) =>
        cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set-json", $"registryMirrors.default={spec}");

    private static Task<string> PatchAsync(ChartCluster cluster, string spec) =>
        cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", $$"""{"spec":{{spec}}}""");

    private static async Task<string[]> ReadAsync(ChartCluster cluster, params string[] fields)
    {
        var paths = string.Join('|', fields.Select(field => $"{{.spec.{field}}}"));
        return (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", $"jsonpath={paths}")).Split('|');
    }
}
