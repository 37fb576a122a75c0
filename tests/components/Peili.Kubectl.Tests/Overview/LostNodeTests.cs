using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.Install;
using Peili.Kubectl.Status.Checks;
using Peili.Kubectl.Status.Overview;
using Peili.Terminal;
using static Peili.Kubectl.Tests.Support.Statuses;

namespace Peili.Kubectl.Tests.Overview;

/// <summary>The commands name a node that is off as the cause, instead of blaming its pods.</summary>
public sealed class LostNodeTests
{
    [Fact]
    public void Status_and_check_lead_to_the_node()
    {
        var node = NodeOf("b", "Unreachable", "The agent has not responded.");
        var pod = UnreadyPodOn("b", containersReady: "True");
        var @operator = new OperatorOverview(DeploymentWith(ready: 1), null, [pod]);
        var report = new TextReport(color: false, width: null);

        var problems = ProblemFinder.Find("peili-system", @operator, [], [RollingMirror()], [], [node], Now, [pod]);
        CheckupTable.Write(report, new NodeCheckup(node, pod, null, "no route"), Now);

        problems.Single(problem => problem.What.StartsWith("1 of 2", StringComparison.Ordinal)).Next.ShouldBe("kubectl describe node b");
        problems.Single(problem => problem.What.StartsWith("Node b", StringComparison.Ordinal)).Next.ShouldBe("kubectl describe node b");
        report.ToString().ShouldEndWith("reports the node as not ready.\nWhat to do: kubectl describe node b\n");
    }

    [Theory]
    [InlineData(1, "True", true)]
    [InlineData(1, "False", false)]
    [InlineData(0, "True", false)]
    public void Install_waits_for_no_replica_on_such_a_node_if_another_is_ready(int ready, string containersReady, bool isRolledOut)
    {
        var unready = Enumerable.Repeat(UnreadyPodOn("b", containersReady), 2 - ready);

        RolloutWatch.IsOperatorRolledOut(DeploymentWith(ready), unready).ShouldBe(isRolledOut);
    }

    private static Deployment DeploymentWith(int ready) => new()
    {
        Metadata = new() { Name = "peili-operator", Generation = 1 },
        Spec = new() { Replicas = 2 },
        Status = new() { ObservedGeneration = 1, Replicas = 2, UpdatedReplicas = 2, ReadyReplicas = ready },
    };

    /// <summary>Kubernetes' node controller changes only the condition Ready. kubelet changes both.</summary>
    private static Pod UnreadyPodOn(string node, string containersReady)
    {
        var pod = PodOn(node, ageSeconds: 1000);
        return pod with
        {
            Status = pod.Status! with
            {
                Conditions = [new() { Type = "Ready", Status = "False" }, new() { Type = "ContainersReady", Status = containersReady }],
            },
        };
    }
}
