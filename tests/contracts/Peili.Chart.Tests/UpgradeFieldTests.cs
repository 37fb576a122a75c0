using Peili.Chart.Tests.Support;
using Peili.LocalCluster;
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
        var withHooks = new PreviousRelease("0.6.0");
        Assert.SkipWhen(withHooks.WhyNoImages is not null, withHooks.WhyNoImages ?? "");
        await using var cluster = await ChartCluster.StartAsync(new Helm(helm), output);

        await CheckFirstUpgradeAsync(cluster, withHooks.Chart);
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
