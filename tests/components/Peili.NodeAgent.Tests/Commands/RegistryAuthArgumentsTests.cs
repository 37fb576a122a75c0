using System.CommandLine;
using Peili.NodeAgent.Commands;

namespace Peili.NodeAgent.Tests.Commands;

public sealed class RegistryAuthArgumentsTests
{
    [Theory]
    [InlineData("talos", true, false, "Header")]
    [InlineData("gke", true, false, "Header")]
    [InlineData("eks-bottlerocket", true, false, "Header")]
    [InlineData("talos", false, false, "None")]
    [InlineData("talos", true, true, "None")]
    [InlineData("kubeadm", true, false, "None")]
    [InlineData(null, true, false, "None")]
    public void None_counts_as_header_only_where_the_operator_passes_it(string? flavor, bool isInPod, bool insecure, string expected)
    {
        var parsed = new RootCommand { ServeCommand.Create() }.Parse(["serve", "--registry-auth=none"]);

        RegistryAuthArguments.Bind(parsed, insecure, flavor, isInPod).ToString().ShouldBe(expected);
    }
}
