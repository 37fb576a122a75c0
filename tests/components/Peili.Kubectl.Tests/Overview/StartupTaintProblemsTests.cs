using System.Text.Json;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Overview;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Overview;

public sealed class StartupTaintProblemsTests
{
    [Fact]
    public void A_node_without_the_taint_is_a_note_that_links_to_the_warning()
    {
        RegistryMirror[] mirrors = [new(), new() { Status = new() }, new() { Status = new() { NodeWithoutStartupTaint = "node7" } }];

        var note = StartupTaintProblems.NoteUntaintedNodes(mirrors).ShouldHaveSingleItem();

        note.IsWrong.ShouldBeFalse();
        note.What.ShouldContain("node7");
        note.Next.ShouldContain("peili.dev/agent-not-ready:NoSchedule");
        note.Next.ShouldEndWith("docs/configure.md#autoscaled-clusters");
    }

    [Theory]
    [InlineData("""{"args": ["run", "--startup-taint=corp.test/new"]}""")]
    [InlineData("""{"args": ["run", "--startup-taint", "corp.test/new"]}""")]
    [InlineData("""{"env": [{"name": "PEILI_STARTUP_TAINT", "value": "corp.test/new"}]}""")]
    public void Each_key_of_a_startup_taint_gets_the_command_that_frees_its_nodes(string container)
    {
        var template = JsonElement.Parse($$"""{"spec": {"containers": [{{container}}]} }""");
        Node[] nodes =
        [
            Tainted("a", Node.StartupTaint), Tainted("b", Node.StartupTaint), Tainted("c", Node.AutoscalerStartupTaint),
            Tainted("d", "corp.test/new"), Tainted("e", "corp.test/gpu"),
        ];

        var problems = StartupTaintProblems.FindHeldNodes(nodes, new Deployment { Spec = new() { Template = template } });

        problems.Select(problem => problem.Next).ShouldBe(
        [
            "kubectl taint nodes a b peili.dev/agent-not-ready-",
            "kubectl taint nodes c startup-taint.cluster-autoscaler.kubernetes.io/peili-agent-not-ready-",
            "kubectl taint nodes d corp.test/new-",
        ]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_command_is_for_all_nodes_if_they_are_many_or_unknown(bool mayListNodes)
    {
        Node[] nodes = [.. Enumerable.Range(0, 50).Select(number => Tainted($"n{number}", Node.StartupTaint))];

        var problem = StartupTaintProblems.FindHeldNodes(mayListNodes ? nodes : null, deployment: null).ShouldHaveSingleItem();

        problem.Next.ShouldBe("kubectl taint nodes --all peili.dev/agent-not-ready-");
        problem.IsWrong.ShouldBe(mayListNodes);
    }

    private static Node Tainted(string name, string key) =>
        new() { Metadata = new ObjectMeta { Name = name }, Spec = new NodeSpec { Taints = [new Taint { Key = key }] } };
}
