using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Peili.Crds.Generator;
using Peili.Crds.Schema;
using Peili.Crds.Tests.Support;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Models;
using Peili.LocalCluster;
using Peili.TestSupport.Files;
using Peili.TestSupport.Kubernetes;

namespace Peili.Crds.Tests;

/// <summary>The rules of ImageSet as the operator has them, and on the oldest and on a present Kubernetes.</summary>
public sealed class ImageSetTests(Servers servers)
{
    private static readonly JsonSerializerOptions s_strict = new(CrdJson.Default.Options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    private static readonly RuleCase[] s_cases =
    [
        new(Messages.ImageSetName, ["""{"metadata":{"name":"a-1"}}"""], ["""{"metadata":{"name":"a.b"}}""", $$$"""{"metadata":{"name":"{{{new string('a', 41)}}}"}}"""]),
        new(
            Patterns.AnyImageMessage,
            ["""{"images":["redis","localhost:5000/a/b:1","docker.io/library/redis:7@sha256:0123456789012345678901234567890123456789012345678901234567890123"]}"""],
            ["""{"images":["a b"]}""", """{"images":["https://docker.io/a"]}""", """{"images":["a@sha256:12"]}"""],
            IsPattern: true),
        new(Patterns.LabelValueMessage, ["""{"nodeSelector":{"a":"b"}}"""], ["""{"nodeSelector":{"a":"-"}}""", """{"nodeExpressions":[{"key":"a","operator":"In","values":["b c"]}]}"""], IsPattern: true),
        new(Patterns.LabelKeyMessage, ["""{"nodeSelector":{"example.com/a":"b"}}"""], ["""{"nodeSelector":{"a b":"c"}}""", """{"nodeExpressions":[{"key":"a b","operator":"Exists"}]}"""]),
        new(
            Messages.ValuesWithIn,
            ["""{"nodeExpressions":[{"key":"a","operator":"In","values":["b"]},{"key":"a","operator":"DoesNotExist"},{"key":"a","operator":"Exists","values":[]}]}"""],
            ["""{"nodeExpressions":[{"key":"a","operator":"NotIn"}]}""", """{"nodeExpressions":[{"key":"a","operator":"In","values":[]}]}""", """{"nodeExpressions":[{"key":"a","operator":"Exists","values":["b"]}]}"""]),
        new(Patterns.ObjectNameMessage, ["""{"imagePullSecrets":[{"name":"a.b-c"}]}"""], ["""{"imagePullSecrets":[{"name":"A"}]}"""], IsPattern: true),
        new(Patterns.DurationMessage, ["""{"checkInterval":"1h30m","startupWait":"90s"}"""], ["""{"checkInterval":"1 h"}""", """{"startupWait":"3"}"""], IsPattern: true),
        new(
            Patterns.NamespaceMessage,
            ["""{"workloads":{}}""", """{"workloads":{"namespaces":["a-1"],"kinds":["CronJob"],"matchLabels":{"a":"b"}}}"""],
            ["""{"workloads":{"namespaces":["Shop"]}}""", """{"workloads":{"namespaces":["team-*"]}}"""],
            IsPattern: true),
        new(Messages.IntervalAtLeast, ["""{"checkInterval":"1m"}"""], ["""{"checkInterval":"59s"}""", """{"checkInterval":"0"}"""]),
        new(Messages.StartupWaitAtMost, ["""{"startupWait":"60m"}"""], ["""{"startupWait":"61m"}"""]),
        new(Messages.CopiesWithoutWait, ["""{"copies":3}""", """{"copies":3,"startupWait":"0"}""", """{"startupWait":"1m"}"""], ["""{"copies":3,"startupWait":"1m"}"""]),
    ];

    public static TheoryData<string> Rules { get; } = [.. s_cases.Select(rule => rule.Message)];

    /// <summary>Those that servers before 1.25 know too; the operator enforces the others there.</summary>
    public static TheoryData<string> TextRules { get; } = [.. s_cases.Where(rule => rule.IsPattern).Select(rule => rule.Message)];

    public static TheoryData<string> RefusedByBounds { get; } =
    [
        """{"images":["a","a"]}""", """{"images":[""]}""", $$"""{"images":[{{string.Join(',', Enumerable.Range(0, 1001).Select(number => $"\"a{number}\""))}}]}""", """{"copies":-1}""", """{"copies":1001}""",
        """{"workloads":{"kinds":["deployment"]}}""", """{"workloads":{"namespaces":[""]}}""",
        """{"parallelism":0}""", """{"movedTags":"Sometimes"}""", """{"nodeExpressions":[{"key":"a","operator":"Gt","values":["1"]}]}""", """{"nodeExpressions":[{"key":"a"}]}""",
    ];

    public static TheoryData<string> Samples { get; } = ["imageset.yaml", "imageset_copies.yaml", "imageset_workloads.yaml"];

    [Theory]
    [MemberData(nameof(Rules))]
    public void The_operator_accepts_and_refuses_as_the_server_does(string message)
    {
        var rule = s_cases.Single(rule => rule.Message == message);

        rule.Accepted.ShouldAllBe(accepted => ImageSetValidation.Validate(Read(accepted).Deserialize(CrdJson.Default.ImageSet)!).Count == 0);
        rule.Refused.ShouldAllBe(refused => ImageSetValidation.Validate(Read(refused).Deserialize(CrdJson.Default.ImageSet)!).Any(error => error.Message == message));
    }

    [Fact]
    public void Every_rule_of_the_schema_is_among_the_cases() => SchemaWalk.Of(Manifests.Of(CrdKinds.ImageSet).Schema)
        .SelectMany(place => place.Schema["x-kubernetes-validations"] as JsonArray ?? []).Select(rule => rule!["message"]!.GetValue<string>()).Distinct()
        .ShouldBe(s_cases.Select(rule => rule.Message), ignoreOrder: true);

    [Theory]
    [MemberData(nameof(Rules))]
    public async Task A_new_server_enforces_every_rule(string message)
    {
        using var client = (await servers.GetNewAsync()).Connect();
        await ShouldEnforceAsync(client, s_cases.Single(rule => rule.Message == message), message);
    }

    [Theory]
    [MemberData(nameof(TextRules))]
    [Tier(Tier.E2E)]
    public async Task An_old_server_enforces_how_texts_are_written(string message)
    {
        var rule = s_cases.Single(rule => rule.Message == message);
        using var client = new ServerClient(ClusterConfiguration.Build(KubeConfig.Load((await servers.GetOldAsync()).KubeConfig)));
        await ShouldEnforceAsync(client, rule, "");
    }

    [Theory]
    [MemberData(nameof(RefusedByBounds))]
    [Tier(Tier.E2E)]
    public async Task Every_kind_of_bound_refuses(string spec)
    {
        using var old = new ServerClient(ClusterConfiguration.Build(KubeConfig.Load((await servers.GetOldAsync()).KubeConfig)));
        using var client = (await servers.GetNewAsync()).Connect();

        (await old.RefusalOfSetAsync(ObjectOf(spec))).ShouldNotBeNull(spec);
        (await client.RefusalOfSetAsync(ObjectOf(spec))).ShouldNotBeNull(spec);
    }

    [Theory]
    [MemberData(nameof(Samples))]
    public async Task Every_sample_keeps_the_rules(string file)
    {
        var sample = YamlDocuments.Read(await File.ReadAllTextAsync(Checkout.PathOf("config", "samples", file), TestContext.Current.CancellationToken)).ShouldHaveSingleItem();

        sample["spec"].Deserialize<ImageSetSpec>(s_strict);
        ImageSetValidation.Validate(sample.Deserialize(CrdJson.Default.ImageSet)!).ShouldBeEmpty();
    }

    [Fact]
    [Tier(Tier.E2E)]
    public async Task Kubectl_shows_a_set_in_columns()
    {
        var kubectl = new Kubectl((await servers.GetOldAsync()).KubeConfig);
        await kubectl.RunWithAsync("""{"apiVersion":"peili.dev/v1alpha1","kind":"ImageSet","metadata":{"name":"columns"},"spec":{"images":["redis:7"]}}""", "apply", "-f", "-");
        var status = new ImageSetStatus
        {
            ImageCount = 1,
            Size = "412M",
            Nodes = new ImageSetNodes { Wanted = 5, Ready = 2, Pulling = 2, Failed = 1 },
            Images = [new ImageStatus { Name = "redis:7", Workload = "Deployment a/b", Digest = "sha256:12", AdmittedAs = "redis@sha256:12", Nodes = 2, CheckedAt = DateTimeOffset.UnixEpoch, Reason = "ErrImagePull", Message = "node3: not found" }],
            Conditions = [new Condition { Type = "Ready", Status = "False", Reason = "ErrImagePull", Message = "m", LastTransitionTime = DateTimeOffset.UnixEpoch }],
        };
        await kubectl.RunAsync("patch", "imageset/columns", "--subresource=status", "--type=merge", "--patch", new JsonObject { ["status"] = JsonSerializer.SerializeToNode(status, CrdJson.Default.ImageSetStatus) }.ToJsonString());

        var table = (await kubectl.RunAsync("get", "imgset", "columns")).Split('\n').Select(line => string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries))).ToArray();

        table[0].ShouldBe("NAME READY IMAGES NODES COMPLETE PULLING FAILED SIZE AGE");
        table[1].ShouldStartWith("columns False 1 5 2 2 1 412M ");
    }

    private static async Task ShouldEnforceAsync(ServerClient client, RuleCase rule, string message)
    {
        foreach (var accepted in rule.Accepted)
        {
            (await client.RefusalOfSetAsync(ObjectOf(accepted))).ShouldBeNull(accepted);
        }

        foreach (var refused in rule.Refused)
        {
            (await client.RefusalOfSetAsync(ObjectOf(refused))).ShouldNotBeNull(refused).ShouldContain(message);
        }
    }

    private static ApiObject ObjectOf(string text) => Read(text).Deserialize<ApiObject>(JsonSerializerOptions.Web)!;

    private static JsonObject Read(string text)
    {
        var json = JsonNode.Parse(text)!.AsObject();
        return json.ContainsKey("metadata") ? json : new JsonObject { ["metadata"] = new JsonObject { ["name"] = $"test-{Guid.NewGuid():N}"[..20] }, ["spec"] = json };
    }
}
