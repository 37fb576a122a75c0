using Peili.Crds.BuiltIn;
using Peili.Kubectl.Features.Install;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Features.Install;

public sealed class DropInWarningTests
{
    [Theory]
    [InlineData("v1.34.3+k0s", "containerd://1.7.24", true)]
    [InlineData("v1.36.3+k0s", "containerd://2.3.4", false)]
    [InlineData("v1.34.3", "containerd://1.7.24", false)]
    public void Only_a_k0s_before_1_36_is_told_to_convert_its_drop_ins(string kubelet, string runtime, bool isTold)
    {
        var node = new Node
        {
            Metadata = new ObjectMeta { Name = "a" },
            Status = new NodeStatus { NodeInfo = new NodeSystemInfo { KubeletVersion = kubelet, ContainerRuntimeVersion = runtime } },
        };

        DropInWarning.Of([node]).Any(line => line.Contains("peili-agent configure", StringComparison.Ordinal)).ShouldBe(isTold);
    }
}
