using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Watching;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>What becomes of the agents' answers, and how often that is written, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class AgentTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task First_creation_is_three_writes_a_node_labels_first()
    {
        const int nodes = 24;
        await using var scene = await OperatorScene.StartAsync(shared);

        // What rows say of the namespace is to be so from the beginning.
        await scene.KubectlAsync("label", "namespace", OperatorScene.Namespace, "--overwrite", $"{PodSecurity.Enforce}={PodSecurity.Privileged}");
        for (var number = 0; number < nodes; number++)
        {
            await scene.AddNodeAsync($"n{number}");
        }

        var cache = scene.Services.GetRequiredService<ClusterCache>();
        await Eventually.IsTrueAsync(
            () => cache.Nodes.Items.Count == nodes && cache.Namespaces.Items.Values.Any(own => own.Metadata.Labels?.GetValueOrDefault(PodSecurity.Enforce) == PodSecurity.Privileged),
            "the operator knows all this");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var seen = new ConcurrentQueue<(string Node, string Version, int Labelled)>();
        var moves = new ConcurrentQueue<(string Node, string Version)>();
        var labelled = new Informer<Node>(scene.Client, Kinds.Node, new InformerOptions { Objects = new ListOptions { LabelSelector = Node.MirrorLabel } });
        labelled.Subscribe(key => moves.Enqueue((key.Name, labelled.Items[key].Metadata.ResourceVersion!)));
        var rows = new Informer<NodeMirrorStatus>(scene.Client, CrdKinds.NodeMirrorStatus);
        rows.Subscribe(key => seen.Enqueue((key.Name, rows.Items[key].Metadata.ResourceVersion!, labelled.Items.Count)));
        var following = Task.WhenAll(labelled.RunAsync(stop.Token), rows.RunAsync(stop.Token));
        await Task.WhenAll(labelled.WaitForSyncAsync(Cancellation), rows.WaitForSyncAsync(Cancellation));

        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await Eventually.IsTrueAsync(() => rows.Items.Count == nodes && rows.Items.Values.All(row => row.Status?.Conditions.Any(condition => condition is { Type: "Ready", Status: "True" }) == true), "every row is ready");
        await stop.CancelAsync();
        await following;

        seen.GroupBy(row => row.Node).ShouldAllBe(row => row.Select(each => each.Version).Distinct().Count() == 2, "it is created, and its status is written");
        moves.Distinct().Count().ShouldBe(nodes, "both labels at once");

        // Sixteen nodes are worked on at a time.
        seen.First().Labelled.ShouldBeGreaterThanOrEqualTo(nodes - 16);
    }

    [Fact]
    public async Task Byte_counters_alone_are_written_after_a_pause_and_rounded()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("a");
        await Eventually.IsTrueAsync(async () => (await scene.StatusAsync("a"))!.Status!.Bytes!.FromPeers == 1000, "they are there");

        scene.Time.Stop();
        scene.Time.Leap(TimeSpan.FromSeconds(10));
        a.Change(each => each.FromPeers = 2000);
        await Eventually.IsTrueAsync(async () => await FromPeersAsync() == 2000, "they follow without another change");

        // The pause after that write does not end while the clock stands still.
        var asked = a.Asked;
        a.Change(each => each.FromPeers = 1_234_567);
        await Eventually.IsTrueAsync(() => a.Asked > asked, "the agent is asked");
        await scene.AdvanceAsync(seconds: 2);
        (await FromPeersAsync()).ShouldBe(2000);

        scene.Time.Resume();
        await Eventually.IsTrueAsync(async () => await FromPeersAsync() == 1_230_000, "they are written after the pause");
        (await scene.StatusAsync("a"))!.Status!.Bytes!.FromUpstream.ShouldBe(7_650_000);

        async Task<long> FromPeersAsync() => (await scene.StatusAsync("a"))!.Status!.Bytes!.FromPeers;
    }

    [Fact]
    public async Task Refused_requests_are_written_without_another_change()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("a");

        scene.Time.Leap(TimeSpan.FromSeconds(10));
        a.Change(each => each.Differs = reply => reply.RefusedRequests = 3);

        await Eventually.IsTrueAsync(async () => (await scene.StatusAsync("a"))!.Status!.RefusedRequests == 3, "they are written");
    }

    [Fact]
    public async Task One_that_hangs_does_not_keep_the_news_of_the_others()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        var b = await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("a");
        await scene.NodeIsReadyAsync("b");

        b.Change(agent => agent.IsUp = false);
        await Eventually.IsTrueAsync(async () => await ReachableAsync(scene, "b") is { Reason: "Unreachable" }, "it shows");

        // Its peers see it again, so it is asked twice, for ten seconds each time.
        b.Change(agent => (agent.IsUp, agent.Hesitation) = (true, TimeSpan.FromMinutes(10)));
        await Eventually.IsTrueAsync(
            async () => (await ReachableAsync(scene, "b"))!.Message.Contains("may be closed to them too", StringComparison.Ordinal),
            "it shows how its peers see it");

        // From now on a call to it never times out, so news that waited for one would never arrive.
        scene.Time.LongestTimer = TimeSpan.FromSeconds(9);
        for (var round = 0; round < 5; round++)
        {
            var verdict = round % 2 == 0 ? Verdict.NeedsConfiguration : Verdict.Compatible;
            a.Change(agent => agent.Verdict = $"{verdict}");
            await Eventually.IsTrueAsync(async () => (await scene.StatusAsync("a"))!.Status!.Verdict == verdict, "the verdict shows");
        }

        scene.Time.LongestTimer = null;
    }

    [Fact]
    public async Task An_operator_that_starts_anew_goes_on_saying_since_when_an_agent_is_unreachable()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("a");
        await scene.NodeIsReadyAsync("b");
        a.Change(agent => agent.IsUp = false);
        await Eventually.IsTrueAsync(async () => await ReachableAsync(scene, "a") is { Reason: "Unreachable" } told && told.Message.Contains("report it as dead", StringComparison.Ordinal), "it shows");
        var before = (await ReachableAsync(scene, "a"))!;
        before.Message.ShouldContain($"since {before.LastTransitionTime!.Value.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}");

        await scene.StopOperatorAsync();
        scene.Time.Leap(TimeSpan.FromMinutes(3));
        await scene.StartOperatorAsync();
        await scene.AddNodeAsync("c");
        await scene.NodeIsReadyAsync("c");
        await scene.AdvanceAsync(seconds: 5);
        (await ReachableAsync(scene, "a")).ShouldBe(before);
    }

    [Fact]
    public async Task Replies_with_missing_and_with_unknown_fields_are_understood()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        (await scene.AddNodeAsync("sparse")).Differs = reply => (reply.Overlay, reply.Bytes, reply.Loaded, reply.Zone, reply.RegistryAuth) = (null, null, null, "", "");
        (await scene.AddNodeAsync("next")).Differs = reply =>
        {
            reply.MergeFrom(Unknown);
            reply.RegistryAuth = "signature";
            reply.Check.Verdict = "Splendid";
            reply.Check.Findings.Add(new CheckFinding { Reason = "NewThing", Severity = "Curious", Message = "there is a new thing" });
            reply.Registries.Add(new AgentApi.RegistryState { Host = "docker.io", State = "Streaming" });
        };
        await scene.AddNodeAsync("now");
        await scene.ApplyAsync("default");
        await scene.NodeIsReadyAsync("now");
        await Eventually.IsTrueAsync(async () => (await scene.StatusAsync("sparse"))?.Status?.Agent is not null, "the sparse one has a row");
        (await scene.StatusAsync("sparse"))!.Status!.Verdict.ShouldBe(Verdict.Compatible);
        await Eventually.IsTrueAsync(async () => (await scene.StatusAsync("next"))?.Status?.Agent is not null, "the next one has a row");
        var next = (await scene.StatusAsync("next"))!.Status!;
        (next.Verdict, next.Agent!.RegistryAuth, next.Findings.Single().Severity).ShouldBe((Verdict.Unknown, null, FindingSeverity.Warning));
        next.Registries.Single(registry => registry.Host == "docker.io").State.ShouldBe(Crds.RegistryState.NotMirrored);
    }

    [Fact]
    public async Task After_ninety_days_CA_and_keys_are_rotated_by_themselves()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        var before = await AuthorityAsync(scene);
        scene.Time.Leap(TimeSpan.FromDays(89));
        await scene.KubectlAsync("annotate", "namespace", OperatorScene.Namespace, "looked=again", "--overwrite");
        await scene.AdvanceAsync(seconds: 2);
        (await AuthorityAsync(scene)).ShouldBe(before);

        scene.Time.Leap(TimeSpan.FromDays(1));
        await scene.KubectlAsync("annotate", "namespace", OperatorScene.Namespace, "looked=once-more", "--overwrite");
        await Eventually.IsTrueAsync(async () => await AuthorityAsync(scene) is var now && now != before && now.Split("BEGIN").Length == 2, "there is another CA, and the old one is gone");
        await scene.NodeIsReadyAsync("a");
        await scene.EventAsync("Rotation", "peili-ca");
    }

    /// <summary>A field that this version does not know.</summary>
    private static CodedInputStream Unknown => new([0x82, 0x7d, 3, 1, 2, 3]);

    private static async Task<Condition?> ReachableAsync(OperatorScene scene, string node) =>
        (await scene.StatusAsync(node))?.Status?.Conditions.FirstOrDefault(condition => condition.Type == "AgentReachable");

    private static async Task<string> AuthorityAsync(OperatorScene scene) =>
        (await scene.Client.GetAsync(Kinds.Secret, new NamespacedName(OperatorScene.Namespace, "peili-agent"), Cancellation))!.Text("ca.crt")!;
}
