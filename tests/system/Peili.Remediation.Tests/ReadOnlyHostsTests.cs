using Peili.LocalCluster.Containerd;

namespace Peili.Remediation.Tests;

/// <summary>A certs.d that is mounted read-only, as kind's <c>extraMounts</c> can do.</summary>
public sealed class ReadOnlyHostsTests
{
    private const string Hosts = ContainerdHost.HostsDirectory;

    [Fact]
    public async Task An_inspecting_agent_names_the_folder_and_a_remedy()
    {
        var agent = new HostAgent();
        await using var host = await ContainerdHost.StartAsync(
            ContainerdRelease.V1_7,
            $"version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\nconfig_path = \"{Hosts}\"\n",
            files =>
            {
                Directory.CreateDirectory(files.At(Hosts));
                agent.AddTo(files, $"--inspect --hosts-dir {Hosts}", $"ExecStartPre=/bin/mount -o bind,ro {Hosts} {Hosts}");
            });

        var report = await agent.WaitForAsync("/check", "HostsDirectoryReadOnly");

        report.ShouldContain($"Make {Hosts} writable");
        report.ShouldContain("NeedsConfiguration");
    }
}
