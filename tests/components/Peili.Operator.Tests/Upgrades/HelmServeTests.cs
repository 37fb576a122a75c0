using System.Text.Json;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Mirror.RegistryMirrors;
using Peili.Operator.Tests.Support;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Upgrades;

/// <summary>The stored default in RegistryMirrors that Helm and the chart's Jobs have written.</summary>
public sealed class HelmServeTests(SharedControlPlane shared)
{
    private const string First = """{"chosen":{"privateImages":"Serve"},"empty":{},"later":{},"removed":{"privateImages":"Verified"}}""";
    private const string Second = """{"chosen":{"privateImages":"Serve"},"empty":{},"later":{"privateImages":"Serve"},"removed":{}}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [Tier(Tier.E2E)]
    public async Task Only_Serve_in_the_values_stays_also_after_a_rollback(int version)
    {
        var helm = version == 3 ? Helm.Three : Helm.Four;
        Assert.SkipWhen(helm.WhyNot is not null, helm.WhyNot ?? "");
        await using var scene = await UpgradeScene.StartAsync(shared);
        var chart = CopyMirrorTemplates();
        try
        {
            await HelmAsync("install", "peili", chart, "--set-json", $"registryMirrors={First}");
            await HelmAsync("upgrade", "peili", chart, "--set-json", $"registryMirrors={Second}");
            await scene.UpgradeAsync();
            await HelmAsync("upgrade", "peili", chart);
            (await scene.ListServingAsync()).ShouldBe(["chosen", "later"]);

            await scene.RollBackAsync();
            await HelmAsync("rollback", "peili", "1");
            await HelmAsync("rollback", "peili", "2");
            await scene.UpgradeAsync();
            (await scene.ListServingAsync()).ShouldBe(["chosen", "later"]);
        }
        finally
        {
            Directory.Delete(chart, recursive: true);
        }

        async Task HelmAsync(params string[] arguments)
        {
            var server = await shared.GetServerAsync();
            var result = await helm.RunAsync([.. arguments, "--namespace", OperatorScene.Namespace], Cancellation, server.KubeConfig);
            result.OutputOrThrow($"helm {arguments[0]}");
        }
    }

    [Fact]
    public async Task Job_that_removes_a_value_does_not_choose_the_default()
    {
        await using var scene = await UpgradeScene.StartAsync(shared);
        using var job = scene.Operator.CreateJobClient();
        await MirrorsOf("""{"removed":{"privateImages":"Verified"}}""").SyncAsync(createsMirrors: true, Cancellation);

        // Helm has stored the new values, and has left the field to the Job.
        string[] annotations = [$"{HelmMirror.Values}={{}}", """peili.dev/helm-former-values={"privateImages":"Verified"}"""];
        await scene.Operator.KubectlAsync(["annotate", "registrymirror", "removed", "--overwrite", .. annotations]);
        await MirrorsOf("""{"removed":{}}""").SyncAsync(createsMirrors: false, Cancellation);
        await scene.UpgradeAsync();

        (await scene.ListServingAsync()).ShouldBeEmpty();
        await scene.Operator.EventAsync("DefaultRemoved", "removed");

        HelmMirrors MirrorsOf(string specs) =>
            new(job, new HelmValues(OperatorScene.Namespace, "peili", JsonElement.Parse(specs), null), TextWriter.Null);
    }

    /// <summary>The rest of the chart would collide with the scene's operator.</summary>
    private static string CopyMirrorTemplates()
    {
        var chart = Directory.CreateTempSubdirectory("peili-chart-");
        chart.CreateSubdirectory("templates");
        foreach (var file in new[] { "Chart.yaml", "templates/_mirrors.tpl", "templates/registrymirrors.yaml" })
        {
            File.Copy(Checkout.PathOf("config", "chart", file), Path.Combine(chart.FullName, file));
        }

        return chart.FullName;
    }
}
