using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd;
using Peili.Flavors;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>Others write to an agent's certs.d. The test plays them, with the agent's own text and another secret.</summary>
[Tier(Tier.E2E)]
public sealed class SharedHostsTests : IDisposable
{
    private readonly TestDirectory _files = new();

    private string HostsFile => _files.PathOf("certs.d/_default/hosts.toml");

    private string Written => File.ReadAllText(HostsFile);

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task An_agent_yields_only_to_a_secret_that_keeps_returning_and_only_while_it_is_there()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartAsync(containerd, [], options => options with
        {
            HostsDirectory = _files.PathOf("certs.d"),
            RegistryAddress = FreePort.Find(),
            RegistryAuthentication = RegistryAuthentication.Header,
        });
        var keeper = agent.Services.GetRequiredService<HostsKeeper>();
        var checker = agent.Services.GetRequiredService<NodeChecker>();
        var secret = agent.Services.GetRequiredService<RegistryAccess>().Secret.ShouldNotBeNull();
        var foreign = Written.Replace(secret, "another", StringComparison.Ordinal);

        Overwrite(keeper, "server = \"https://owner.test\"\n", times: 5);
        Written.ShouldContain(secret);
        Overwrite(keeper, foreign, times: 1);
        Written.ShouldContain(secret);

        Overwrite(keeper, foreign, times: 4);
        (keeper.State.Step, Written).ShouldBe((HostsStep.Failed, foreign));
        await checker.CheckAsync(HostRoot.Own, TestContext.Current.CancellationToken);
        checker.Report.ShouldNotBeNull().Findings
            .ShouldContain(finding => finding.Reason == Finding.HostsDirectoryShared && finding.Evidence == _files.PathOf("certs.d"));

        File.Delete(HostsFile);
        keeper.Acquire();
        keeper.State.Step.ShouldBe(HostsStep.Mirrored);
        Written.ShouldContain(secret);

        Overwrite(keeper, foreign, times: 5);
        keeper.Release().ShouldHaveSingleItem().ShouldStartWith(_files.PathOf("certs.d"));
        keeper.Withdraw();
        Written.ShouldBe(foreign);
    }

    private void Overwrite(HostsKeeper keeper, string text, int times)
    {
        for (var round = 0; round < times; round++)
        {
            File.Move(_files.Write("next", text), HostsFile, overwrite: true);
            keeper.Acquire();
        }
    }
}
