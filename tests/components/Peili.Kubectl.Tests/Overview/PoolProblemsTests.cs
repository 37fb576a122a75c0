using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.ImageSets;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubectl.Status.Overview;
using Peili.Kubernetes.Models;
using static Peili.Kubectl.Tests.Support.Statuses;

namespace Peili.Kubectl.Tests.Overview;

/// <summary>What <c>status</c> reports in a cluster with several pools.</summary>
public sealed class PoolProblemsTests
{
    private static readonly OperatorOverview s_operator = new(1, 1, "leader", Now, Now, 15, []);
    private static readonly Condition s_noNodes = new() { Type = "Ready", Status = "True", Reason = "NoNodes" };

    [Theory]
    [InlineData(3, false)]
    [InlineData(0, true)]
    public void Empty_pool_is_a_note_while_another_one_has_nodes(int otherNodes, bool isWrong)
    {
        var problem = Find(PoolOf("default", otherNodes), PoolOf("gpu", 0, s_noNodes)).ShouldHaveSingleItem();

        problem.What.ShouldStartWith("RegistryMirror gpu, NoNodes");
        problem.IsWrong.ShouldBe(isWrong);
    }

    [Theory]
    [InlineData("gpu", false)]
    [InlineData("typo", true)]
    public void ImageSet_without_nodes_is_a_note_if_it_is_for_an_empty_pool(string pool, bool isWrong)
    {
        var set = new ImageSet
        {
            Metadata = new() { Name = "models" },
            Spec = new() { NodeSelector = new Dictionary<string, string> { ["pool"] = pool } },
            Status = new() { Conditions = [s_noNodes with { Status = "False" }] },
        };

        var problems = ImageSetProblems.Find([set], [PoolOf("default", 3), PoolOf("gpu", 0, s_noNodes)]).Problems;

        problems.ShouldHaveSingleItem().IsWrong.ShouldBe(isWrong);
    }

    [Fact]
    public void Difference_between_pools_is_a_note()
    {
        var differs = new Condition { Type = "Degraded", Status = "False", Reason = "PoolsDiffer", Message = "spec.filters differs." };

        Find(PoolOf("gpu", 1, differs)).ShouldBe([new Problem(false, "RegistryMirror gpu, PoolsDiffer: spec.filters differs.", "")]);
    }

    [Theory]
    [InlineData(ResolveTags.Always, PullCredentialsMode.Use, "spec.resolveTags: Always")]
    [InlineData(ResolveTags.WhenUpstreamDown, PullCredentialsMode.Ignore, "spec.upstream.pullCredentials: Ignore")]
    public void Setting_that_opens_private_images_is_a_note(ResolveTags tags, PullCredentialsMode credentials, string setting)
    {
        var spec = new RegistryMirrorSpec { ResolveTags = tags, Upstream = new() { PullCredentials = credentials } };

        var note = Find(PoolOf("gpu", 1) with { Spec = spec }).ShouldHaveSingleItem();

        note.IsWrong.ShouldBeFalse();
        note.What.ShouldStartWith($"RegistryMirror gpu: {setting} opens private images");
    }

    [Fact]
    public void Ignored_credentials_open_nothing_with_Refuse()
    {
        var upstream = new UpstreamSpec { PullCredentials = PullCredentialsMode.Ignore };

        Find(PoolOf("gpu", 1) with { Spec = new() { PrivateImages = PrivateImages.Refuse, Upstream = upstream } }).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("1 node(s) didn't have free ports for the requested pod ports.", 5, true)]
    [InlineData("1 node(s) didn't have free ports for the requested pod ports.", 100, false)]
    [InlineData("1 node(s) didn't match Pod's node affinity/selector.", 5, false)]
    public void Unscheduled_agent_is_waited_for_only_during_a_handover(string message, int ageSeconds, bool isWaiting)
    {
        var name = new Affinity.Requirement("metadata.name", "In", ["a"]);
        var rejected = new PodCondition { Type = "PodScheduled", Status = "False", Reason = "Unschedulable", Message = message };
        var pod = new Pod
        {
            Metadata = new() { CreationTimestamp = Now.AddSeconds(-ageSeconds) },
            Spec = new() { Affinity = new(new(new([new(null, [name])]))) },
            Status = new() { Conditions = [rejected] },
        };

        new AgentStartup([RollingMirror()], [pod], Now).IsWaiting(NodeOf("a", "Unreachable")).ShouldBe(isWaiting);
    }

    private static RegistryMirror PoolOf(string name, int nodes, Condition? condition = null) => new()
    {
        Metadata = new() { Name = name },
        Spec = new() { NodeSelector = new Dictionary<string, string> { ["pool"] = name } },
        Status = new()
        {
            Nodes = new() { Selected = nodes },
            Conditions = [condition ?? new() { Type = "Stalled", Status = "False", Reason = "Accepted" }],
        },
    };

    private static IReadOnlyList<Problem> Find(params RegistryMirror[] mirrors) =>
        ProblemFinder.Find("peili-system", s_operator, [], mirrors, [], [], Now);
}
