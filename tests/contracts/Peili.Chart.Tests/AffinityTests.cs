using System.Text.Json.Nodes;
using Peili.Chart.Tests.Support;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Chart.Tests;

/// <summary>No pod of the chart may run on a node whose architecture Peili has no image for.</summary>
[Tier(Tier.E2E)]
public sealed class AffinityTests
{
    private const string Required = "requiredDuringSchedulingIgnoredDuringExecution";
    private const string Architecture = "kubernetes.io/arch In amd64,arm64";

    private const string Terms = $$"""
        {"nodeAffinity": {"{{Required}}": {"nodeSelectorTerms": [
          {"matchExpressions": [{"key": "pool", "operator": "In", "values": ["system"]}]},
          {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]},
          {}]} } }
        """;

    [Theory]
    [InlineData("{}", Architecture)]
    [InlineData("null", Architecture)]
    [InlineData(Terms, $"pool In system and {Architecture} or metadata.name In a and {Architecture} or none")]
    public async Task Operator_and_Jobs_need_a_supported_architecture_besides_what_the_values_need(string affinity, string expected)
    {
        var values = JsonNode.Parse($$"""{"affinity": {{affinity}}, "registryMirrors": {"default": {} } }""")!.AsObject();
        foreach (var helm in new[] { Helm.Three, Helm.Four })
        {
            var chart = await Rendered.ChartAsync(helm, values);

            foreach (var name in new[] { "Deployment peili-operator", "Job peili-release", "Job peili-sync" })
            {
                var terms = AffinityOf(chart[name])["nodeAffinity"]![Required]!["nodeSelectorTerms"]!.AsArray();
                string.Join(" or ", terms.Select(term => Describe(term!))).ShouldBe(expected, name);
            }

            AffinityOf(chart["Job peili-release"])["podAntiAffinity"].ShouldBeNull();
        }
    }

    private static JsonNode AffinityOf(JsonObject workload) => workload["spec"]!["template"]!["spec"]!["affinity"].ShouldNotBeNull();

    private static string Describe(JsonNode term)
    {
        JsonNode?[] rules = [.. term["matchFields"]?.AsArray() ?? [], .. term["matchExpressions"]?.AsArray() ?? []];
        var texts = rules.Select(rule => $"{rule!["key"]} {rule["operator"]} {string.Join(',', rule["values"]!.AsArray())}");
        return string.Join(" and ", texts.DefaultIfEmpty("none"));
    }
}
