using Peili.NodeAgent.Features.ProviderChecks;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Features.ProviderChecks;

/// <summary>The search for a credential provider, in an imitated <c>/proc</c>.</summary>
public sealed class KubeletProcessTests
{
    [Theory]
    [InlineData("kubelet", "--v=2 --image-credential-provider-config=/etc/eks/config.json", true)]
    [InlineData("kubelet", "--image-credential-provider-config /etc/provider.yaml --v 2", true)]
    [InlineData("kubelet", "--config=/var/lib/kubelet/config.yaml", false)]
    [InlineData("kubelet", "--image-credential-provider-config=/etc/provider.yaml --image-credential-provider-config=", false)]
    [InlineData("grep", "--image-credential-provider-config /etc/default/kubelet", false)]
    public void Provider_is_found_in_the_arguments_of_kubelet(string program, string arguments, bool expected)
    {
        using var processes = Imitate(program, arguments);

        new KubeletProcess(processes.Path).HasProvider().ShouldBe(expected);
    }

    /// <summary>Returns a folder with one process, and one that has just ended.</summary>
    internal static TestDirectory Imitate(string program, string arguments)
    {
        var processes = new TestDirectory();
        Directory.CreateDirectory(processes.PathOf("1"));
        Directory.CreateDirectory(processes.PathOf("2"));
        processes.Write("2/comm", $"{program}\n");
        processes.Write("2/cmdline", $"/usr/bin/{program} {arguments} ".Replace(' ', '\0'));
        return processes;
    }
}
