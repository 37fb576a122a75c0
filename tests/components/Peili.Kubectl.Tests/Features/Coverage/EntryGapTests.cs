using Peili.AgentApi.Reports.Coverage;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.Coverage;

/// <summary>The verdict on an index of which the nodes have only one entry for their platform.</summary>
public sealed class EntryGapTests
{
    [Theory]
    [InlineData(false, "1.7.24", "Safe", null)]
    [InlineData(false, "2.1.4-k3s2", "Unknown", "containerd 2.1 and later may fail")]
    [InlineData(true, "1.7.24", "Incomplete", "containerd before 2.1 fails")]
    [InlineData(true, "2.3.4", "Unknown", "later ones may")]
    public void Depends_on_the_containerd_of_the_nodes(bool lacksFirstEntry, string release, string verdict, string? reason)
    {
        var node = new Node
        {
            Metadata = new ObjectMeta { Name = "a" },
            Status = new NodeStatus { NodeInfo = new NodeSystemInfo { ContainerRuntimeVersion = $"containerd://{release}" } },
        };
        var copies = ImageCopies.Of("redis:7", lacksFirstEntry ? PullObstacle.MissingBlobs : PullObstacle.None) with
        {
            Copies = [new("a", ""), new("b", "")],
            LacksFirstEntry = lacksFirstEntry,
            LacksOtherEntry = !lacksFirstEntry,
        };
        var group = new NodeGroup("linux", "amd64", new AgentSet("default", "kind"), null, [node]);

        var finding = CoverageFinding.Of(copies, "default", group);

        finding.Verdict.ToString().ShouldBe(verdict);
        if (reason is not null)
        {
            finding.Reason.ShouldNotBeNull().ShouldContain(reason);
            finding.Remedy.ShouldNotBeNull().ShouldContain("content fetch");
        }
    }
}
