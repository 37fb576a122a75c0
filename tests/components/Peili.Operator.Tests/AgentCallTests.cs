using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.LocalCluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Features.ImageSets;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>The calls that ImageSets cost the operator, with agents that report an inventory and with older ones.</summary>
[Tier(Tier.E2E)]
public sealed class AgentCallTests(SharedControlPlane shared)
{
    private const string Listed = "redis:7";

    private static readonly string s_role = Checkout.PathOf("config", "workloads");

    [Fact]
    public async Task A_new_workload_costs_calls_only_to_the_nodes_that_get_its_image()
    {
        const int Nodes = 30;
        const string Image = "cart:1";
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Image] = '1';
        var agents = await AddNodesAsync(scene, Nodes);
        foreach (var agent in agents)
        {
            agent.Change(each => each.Staging = StagingState.Staged);
            agent.Change(each => each.Images[Listed] = '1');
        }

        try
        {
            await scene.KubectlAsync("apply", "-k", s_role);
            await ApplyAsync(scene, """ "copies": 2, "allowUnverified": true, "workloads": {"matchLabels": {"test": "calls"}} """);
            await StatusAsync(scene, status => status.Images is [{ Nodes: Nodes }]);
            await Eventually.IsTrueAsync(() => agents.TrueForAll(agent => agent.Watched.Images is [Listed]), "every agent has its list");
            agents.ShouldAllBe(agent => agent.Watched.SelectsWorkloads);
            await Eventually.IsTrueAsync(() => agents.Count(agent => agent.Pinned.Digests.Count > 0) == 2, "two nodes pin their copy");
            await WaitForReportsAsync(scene, agents);

            // No periodic query becomes due.
            scene.Time.Stop();
            var before = agents.ToDictionary(agent => agent, agent => agent.Calls);
            agents[0].Change(agent => agent.Images[Image] = '1');
            await RunWorkloadAsync(scene, Image);
            await Eventually.IsTrueAsync(() => kubelets.AllPods == 1 && agents.Count(Holds) == 2, "another node pulls the image");
            await StatusAsync(scene, status => status.Images is [_, { Name: Image, Nodes: 2 }]);
            await Eventually.IsTrueAsync(() => agents[0].Watched.Images.Contains(Image), "the first node keeps the image's layers");

            agents.Where(agent => agent.Calls != before[agent]).ShouldBe(agents.Where(Holds));
            agents.Where(agent => !Holds(agent)).ShouldAllBe(agent => agent.Watched.Images.Count == 1);
        }
        finally
        {
            scene.Time.Resume();
            await scene.KubectlAsync("delete", "daemonsets,pods", "-n", "default", "-l", "test=calls");
            await scene.KubectlAsync("delete", "-k", s_role, "--ignore-not-found");
        }

        static bool Holds(SimulatedAgent agent) => agent.Images.ContainsKey(Image);
    }

    [Fact]
    public async Task An_agent_has_the_name_of_an_image_before_its_node_pulls_it_and_again_after_a_restart()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents) { Pulls = false };
        var agents = await AddNodesAsync(scene, 3);

        await ApplyAsync(scene, """ "copies": 1 """);

        await Eventually.IsTrueAsync(() => kubelets.AllPods == 1, "a node has a pod");
        var puller = agents.Where(agent => agent.Watched.Images.Contains(Listed)).ShouldHaveSingleItem();

        // The leap would make the operator forget a pod that its watch has not shown yet.
        await StatusAsync(scene, status => status.Nodes.Pulling == 1);
        puller.Change(agent => agent.Watched = new WatchRequest());
        scene.Time.Leap(TimeSpan.FromMinutes(1));
        await Eventually.IsTrueAsync(() => puller.Watched.Images.Contains(Listed), "the agent has its list again");
    }

    [Fact]
    public async Task Every_agent_has_the_repository_of_a_listed_image_before_any_pod_pulls_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agents = await AddNodesAsync(scene, 3);

        await ApplyAsync(scene, """ "copies": 1 """);

        await Eventually.IsTrueAsync(
            () => agents.TrueForAll(agent => agent.Watched.Repositories is ["docker.io/library/redis"]), "every agent has the repository");
    }

    [Fact]
    public async Task A_node_gets_no_pod_until_its_agent_has_accepted_the_name_of_the_image()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents) { Pulls = false };
        var agent = (await AddNodesAsync(scene, 1))[0];
        agent.RefusesLists = true;

        await ApplyAsync(scene, """ "copies": 1 """);
        await Eventually.IsTrueAsync(() => agent.HasRefusedImages, "the operator has chosen the node");

        // The reconcile that chose it is over when the next one has written its status.
        await scene.KubectlAsync("patch", "imageset", "test", "--type=merge", "-p", """{"spec": {"movedTags": "Ignore"}}""");
        await StatusAsync(scene, status => status.ObservedGeneration == 2);

        (await scene.KubectlAsync("get", "pods", "--all-namespaces", "-l", PullPod.SetLabel, "-o", "name")).ShouldBeEmpty();
        agent.RefusesLists = false;
        scene.Time.Leap(TimeSpan.FromMinutes(1));
        await Eventually.IsTrueAsync(() => kubelets.AllPods == 1, "the node has a pod");
        agent.Watched.Images.ShouldBe([Listed]);
    }

    [Fact]
    public async Task A_newly_listed_image_is_not_copied_if_a_node_has_yet_to_announce_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        var agents = await AddNodesAsync(scene, 2);
        agents[0].Change(agent => agent.Images[Listed] = '1');
        await ApplyAsync(scene, """ "copies": 1, "allowUnverified": true, "movedTags": "Ignore" """);
        await StatusAsync(scene, status => status.Images is [{ Nodes: 1 }]);
        await WaitForReportsAsync(scene, agents);
        scene.Time.Stop();

        agents[1].Images["new:1"] = '1';
        await scene.KubectlAsync("patch", "imageset", "test", "--type=merge", "-p", """{"spec": {"images": ["new:1"]}}""");

        await StatusAsync(scene, status => status.Images is [{ Name: "new:1", Nodes: 1 }]);
        kubelets.AllPods.ShouldBe(0);
        scene.Time.Resume();
    }

    [Fact]
    public async Task Agents_without_an_inventory_get_the_whole_list_and_their_copies_count()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agents = await AddNodesAsync(scene, 4);
        agents[0].HasTooManyImages = true;
        agents[1].HasTooManyImages = true;
        agents[0].Change(agent => agent.Images[Listed] = '1');
        agents[2].Change(agent => agent.Images[Listed] = '1');

        await ApplyAsync(scene, """ "copies": 2, "allowUnverified": true, "movedTags": "Ignore" """);

        await StatusAsync(scene, status => status is { Images: [{ Nodes: 2 }], Nodes: { Ready: 2, Pulling: 0 } });
        agents[..2].ShouldAllBe(agent => !agent.Watched.Partial && agent.Watched.Images.Contains(Listed));
        agents[3].Watched.Images.ShouldBeEmpty();

        // kubelet has removed unused images.
        agents[1].Change(agent =>
        {
            agent.HasTooManyImages = false;
            agent.Images[Listed] = '1';
        });
        await StatusAsync(scene, status => status.Images is [{ Nodes: 3 }]);

        await scene.KubectlAsync("delete", "imageset", "test");
        await Eventually.IsTrueAsync(() => agents.TrueForAll(agent => agent.Watched.Images.Count == 0), "every list is empty");
    }

    [Fact]
    public async Task A_not_found_on_a_node_without_the_image_makes_the_set_check_its_registry()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await using var kubelets = new SimulatedKubelets(scene.Client, scene.Agents);
        kubelets.Registry[Listed] = '1';
        var agents = await AddNodesAsync(scene, 2);
        await ApplyAsync(scene, """ "copies": 1 """);
        await StatusAsync(scene, status => status is { Images: [{ Nodes: 1, PulledAt: not null }], Nodes.Pulling: 0 });
        kubelets.Registry.Clear();
        var other = agents.Single(agent => agent.Images.IsEmpty);

        other.Change(agent => agent.Differs = reply => reply.NotFound.Add("docker.io/library/redis:7"));

        await StatusAsync(scene, status => status.Images[0].DeletedAt is not null);
        await Eventually.IsTrueAsync(() => other.Watched.Kept.Contains(Listed), "the node serves the deleted image");
        other.Watched.Unverified.ShouldBeEmpty();
        await scene.KubectlAsync("patch", "imageset", "test", "--type=merge", "-p", """{"spec":{"allowUnverified":true}}""");
        await Eventually.IsTrueAsync(() => other.Watched.Unverified.Contains(Listed), "it needs no grant");
        await scene.KubectlAsync("patch", "imageset", "test", "--type=merge", "-p", """{"spec":{"allowUnverified":false}}""");
        await Eventually.IsTrueAsync(() => other.Watched.Unverified.Count == 0, "it needs a grant again");
    }

    private static async Task<List<SimulatedAgent>> AddNodesAsync(OperatorScene scene, int count)
    {
        await scene.ApplyAsync("default");
        var agents = new List<SimulatedAgent>();
        for (var number = 0; number < count; number++)
        {
            agents.Add(await scene.AddNodeAsync($"node-{number}"));
        }

        foreach (var agent in agents)
        {
            await scene.NodeIsReadyAsync(agent.Node);
        }

        return agents;
    }

    /// <summary>Waits until the operator has read the last change of every agent.</summary>
    private static Task WaitForReportsAsync(OperatorScene scene, List<SimulatedAgent> agents)
    {
        var reports = scene.Services.GetRequiredService<AgentReports>();
        return Eventually.IsTrueAsync(
            () => agents.TrueForAll(agent => reports.Of(agent.Node) is { IsReachable: true } report
                && report.Version.StatusVersion == agent.StatusVersion && report.Reply!.Overlay.Alive == agents.Count),
            "the operator has every status");
    }

    private static Task<string> ApplyAsync(OperatorScene scene, string fields) => scene.FeedKubectlAsync(
        $$"""
        {"apiVersion": "peili.dev/v1alpha1", "kind": "ImageSet", "metadata": {"name": "test"},
         "spec": {"images": ["{{Listed}}"], {{fields}} } }
        """,
        "create",
        "-f",
        "-");

    private static async Task RunWorkloadAsync(OperatorScene scene, string image)
    {
        var spec = $$"""{"containers": [{"name": "main", "image": "{{image}}"}]}""";
        var workload = $$"""
            {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "cart", "labels": {"test": "calls"} },
             "spec": {"selector": {"matchLabels": {"app": "cart"} },
                      "template": {"metadata": {"labels": {"app": "cart"} }, "spec": {{spec}} } } }
            """;
        var uid = await scene.FeedKubectlAsync(workload, "create", "-n", "default", "-f", "-", "-o", "jsonpath={.metadata.uid}");
        var pod = $$"""
            {"apiVersion": "v1", "kind": "Pod", "spec": {{spec}}, "metadata": {"name": "cart", "labels": {"test": "calls"},
              "ownerReferences": [{"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "cart", "uid": "{{uid}}", "controller": true}]} }
            """;
        var status = $$"""
            {"status": {"containerStatuses": [{"name": "main", "image": "{{image}}", "imageID": "id", "ready": true, "restartCount": 0}]} }
            """;
        await scene.FeedKubectlAsync(pod, "create", "-n", "default", "--validate=false", "-f", "-");
        await scene.KubectlAsync("patch", "-n", "default", "pod/cart", "--subresource=status", "--type=merge", "-p", status);
    }

    private static async Task StatusAsync(OperatorScene scene, Func<ImageSetStatus, bool> isExpected)
    {
        ImageSetStatus? last = null;
        var key = new NamespacedName(null, "test");
        await Eventually.IsTrueAsync(
            async () =>
            {
                last = (await scene.Client.GetAsync(CrdKinds.ImageSet, key, TestContext.Current.CancellationToken))?.Status;
                return last is not null && isExpected(last);
            },
            "the status is as expected",
            () => JsonSerializer.Serialize(last, CrdJson.Default.ImageSetStatus));
    }
}
