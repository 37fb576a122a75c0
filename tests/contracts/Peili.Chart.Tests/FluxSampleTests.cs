using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;
using Peili.TestSupport.Kubernetes;

namespace Peili.Chart.Tests;

/// <summary>config/samples/flux, against Flux's own definitions and the chart. Flux's controllers do not run here.</summary>
[Tier(Tier.E2E)]
public sealed class FluxSampleTests
{
    private static readonly string s_sample = Checkout.PathOf("config", "samples", "flux");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_API_server_with_the_definitions_of_Flux_and_Peili_accepts_every_object()
    {
        Assert.SkipWhen(Client.Flux.WhyNot is not null, Client.Flux.WhyNot ?? "");
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        await using var server = await ControlPlane.StartAsync(Cancellation);
        var kubectl = new Kubectl(server.KubeConfig);
        var flux = await Command.RunAsync(Client.Flux.Program, ["install", "--export"], "", Cancellation);
        await kubectl.RunWithAsync(flux.OutputOrThrow("flux install"), "apply", "--server-side", "-f", "-");
        await kubectl.RunAsync("apply", "--server-side", "-k", Checkout.PathOf("config", "crd"));
        await kubectl.RunAsync("wait", "--for=condition=Established", "crds", "--all");

        var paths = Read("peili.yaml").Select(kustomization => (string)kustomization["spec"]!["path"]!);
        var created = "";
        foreach (var folder in paths.Select(path => path.Replace("./apps/peili", s_sample, StringComparison.Ordinal)).Append(s_sample))
        {
            created += await kubectl.RunAsync("create", "--validate=strict", "-k", folder, "-o", "name") + "\n";
        }

        created.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(name => name.Split('.')[0])
            .ShouldBe(["helmrelease", "ocirepository", "registrymirror", "kustomization", "kustomization"], ignoreOrder: true);
    }

    [Fact]
    public async Task The_values_give_this_version_with_its_definitions_and_monitoring()
    {
        Assert.SkipWhen(Helm.Four.WhyNot is not null, Helm.Four.WhyNot ?? "");
        var values = Read("operator/helmrelease.yaml").Single()["spec"]!["values"]!.ToJsonString();

        var rendered = await Helm.Four.RunAsync(
            ["template", "peili", Checkout.PathOf("config", "chart"), "--values", "-"], Cancellation, input: values);

        var objects = YamlDocuments.Read(rendered.OutputOrThrow("helm template"))
            .Select(item => $"{item["kind"]} {item["metadata"]!["name"]}");
        string[] expected =
        [
            "CustomResourceDefinition registrymirrors.peili.dev", "ServiceMonitor peili-agent", "PrometheusRule peili",
            "ConfigMap peili-dashboards",
        ];
        expected.ShouldBeSubsetOf(objects);
        rendered.Output.ShouldContain($"/peili-operator:{Read("operator/ocirepository.yaml").Single()["spec"]!["ref"]!["tag"]}\n");
    }

    private static IEnumerable<JsonNode> Read(string file) => YamlDocuments.Read(File.ReadAllText(Path.Combine(s_sample, file)));
}
