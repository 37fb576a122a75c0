using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.Chart.Tests;

/// <summary>The health checks of docs/gitops.md, run by Lua 5.1 as in Argo CD.</summary>
[Tier(Tier.E2E)]
public sealed class ArgoHealthTests
{
    private const string Fence = "```";
    private static readonly JsonNode s_checks = ReadChecks();

    [Theory]
    [InlineData(null, "Progressing Waiting for the operator")]
    [InlineData("[]", "Progressing Waiting for the operator")]
    [InlineData("""[{"type":"Ready","status":"True","reason":"Mirroring","message":"of before","observedGeneration":1}]""", "Progressing Waiting for the operator")]
    [InlineData("""[{"type":"Stalled","status":"False","observedGeneration":2},{"type":"Ready","status":"True","reason":"Mirroring","message":"All 3 nodes mirror.","observedGeneration":2}]""", "Healthy All 3 nodes mirror.")]
    [InlineData("""[{"type":"Ready","status":"False","reason":"RollingOut","message":"wait","observedGeneration":2},{"type":"Degraded","status":"False","observedGeneration":2}]""", "Progressing wait")]
    [InlineData("""
        [{"type":"Degraded","status":"True","reason":"RolloutStopped","message":"cannot pull","observedGeneration":2},
         {"type":"Ready","status":"False","reason":"RollingOut","message":"wait","observedGeneration":2}]
        """, "Degraded cannot pull")]
    [InlineData("""
        [{"type":"Degraded","status":"True","reason":"IneffectiveSetting","message":"a typo","observedGeneration":2},
         {"type":"Ready","status":"False","reason":"RollingOut","message":"wait","observedGeneration":2}]
        """, "Progressing wait")]
    [InlineData("""
        [{"type":"Degraded","status":"True","reason":"NeedsConfiguration","message":"one node","observedGeneration":2},
         {"type":"Ready","status":"False","reason":"NodesNotReady","message":"wait","observedGeneration":2}]
        """, "Progressing wait")]
    [InlineData("""
        [{"type":"Degraded","status":"True","reason":"IneffectiveSetting","message":"a typo","observedGeneration":2},
         {"type":"Progressing","status":"True","reason":"Remediating","observedGeneration":2},
         {"type":"Ready","status":"False","reason":"NeedsConfiguration","message":"wait","observedGeneration":2}]
        """, "Progressing wait")]
    [InlineData("""
        [{"type":"Degraded","status":"True","reason":"RemediationFailed","message":"no restart","observedGeneration":2},
         {"type":"Progressing","status":"False","reason":"RolledOut","observedGeneration":2},
         {"type":"Ready","status":"False","reason":"NeedsConfiguration","message":"wait","observedGeneration":2}]
        """, "Degraded no restart")]
    [InlineData("""
        [{"type":"Degraded","status":"True","message":"one node fails","observedGeneration":2},
         {"type":"Ready","status":"True","message":"most mirror","observedGeneration":2}]
        """, "Healthy most mirror")]
    [InlineData("""
        [{"type":"Ready","status":"False","reason":"InvalidSpec","message":"spec.filters[0]: must be one","observedGeneration":2},
         {"type":"Degraded","status":"True","reason":"InvalidSpec","message":"spec.filters[0]: must be one","observedGeneration":2}]
        """, "Degraded spec.filters[0]: must be one")]
    public async Task Argo_CD_reads_the_conditions_Ready_and_Degraded(string? conditions, string expected)
    {
        var resource = new JsonObject { ["metadata"] = new JsonObject { ["generation"] = 2 }, ["status"] = conditions is null ? null : new JsonObject { ["conditions"] = JsonNode.Parse(conditions) } };
        foreach (var kind in new[] { "RegistryMirror", "ImageSet" })
        {
            var check = s_checks["data"]![$"resource.customizations.health.peili.dev_{kind}"]!.ToString();
            var script = $"obj = {Lua(resource)}\nlocal health = (function()\n{check}\nend)()\nio.write(health.status, ' ', health.message)";
            (await Command.RunAsync("lua5.1", ["-"], script, TestContext.Current.CancellationToken)).OutputOrThrow("lua5.1").ShouldBe(expected);
        }
    }

    private static JsonObject ReadChecks()
    {
        var page = File.ReadAllText(Checkout.PathOf("docs", "gitops.md"));
        var start = page.IndexOf($"{Fence}yaml\ndata:", StringComparison.Ordinal) + $"{Fence}yaml\n".Length;
        return YamlDocuments.Read(page[start..page.IndexOf(Fence, start, StringComparison.Ordinal)]).ShouldHaveSingleItem().AsObject();
    }

    private static string Lua(JsonNode? node) => node switch
    {
        null => "nil",
        JsonArray list => $"{{{string.Join(", ", list.Select(Lua))}}}",
        JsonObject map => $"{{{string.Join(", ", map.Select(entry => $"{entry.Key} = {Lua(entry.Value)}"))}}}",
        _ => node.ToJsonString(),
    };
}
