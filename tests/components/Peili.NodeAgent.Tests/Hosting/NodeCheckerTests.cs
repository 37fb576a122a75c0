using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>The node's files belong to others. One that the running check cannot read must not stop the agent.</summary>
[Tier(Tier.E2E)]
public sealed class NodeCheckerTests : IDisposable
{
    private readonly TestDirectory _files = new();
    private readonly string _hostsFile;

    public NodeCheckerTests() => _hostsFile = Path.Combine(Directory.CreateDirectory(_files.PathOf("certs.d/r")).FullName, "hosts.toml");

    public void Dispose() => _files.Dispose();

    [Fact]
    public Task Hosts_file_beyond_the_limit_is_reported_until_it_is_gone()
    {
        File.WriteAllText(_hostsFile, new string('#', HostsFolder.MaxLength + 1));
        return ShouldReportUntilDeletedAsync();
    }

    [Fact]
    public async Task So_is_one_that_cannot_be_opened()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(_hostsFile));
        await ShouldReportUntilDeletedAsync();
    }

    [Fact]
    public async Task Folder_that_is_removed_during_a_check_is_no_finding()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await StartAgentAsync(containerd);
        var checker = agent.Services.GetRequiredService<NodeChecker>();
        await Eventually.IsTrueAsync(() => checker.Report is not null, "the first check ends");

        await checker.CheckAsync(new VanishingFolder(_hostsFile), TestContext.Current.CancellationToken);

        agent.Log.AtLeast(LogLevel.Warning).ShouldContain(line => line.StartsWith("Cannot check this node", StringComparison.Ordinal));
        checker.Report.ShouldNotBeNull().Findings.ShouldNotContain(finding => finding.Reason == Finding.HostsFileInvalid);
    }

    [Fact]
    public async Task A_verdict_that_cannot_be_renewed_is_unknown_until_it_can()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await StartAgentAsync(containerd);
        var failures = new FailureTable(TimeProvider.System, NullLogger<FailureTable>.Instance);
        var checker = ActivatorUtilities.CreateInstance<NodeChecker>(agent.Services, failures);

        foreach (var host in new[] { HostRoot.Own, new UnreadableHost(), new UnreadableHost() })
        {
            await checker.CheckAsync(host, TestContext.Current.CancellationToken);
        }

        checker.Report!.Verdict.ShouldBe(FlavorVerdict.Unknown);
        failures.Read().ShouldHaveSingleItem().Remedy.ShouldContain("owner");

        await checker.CheckAsync(HostRoot.Own, TestContext.Current.CancellationToken);
        checker.Report.Verdict.ShouldNotBe(FlavorVerdict.Unknown);
        failures.Read().ShouldBeEmpty();
    }

    [Fact]
    public async Task A_change_is_checked_once_unless_it_shows_a_fault()
    {
        await using var containerd = await ContainerdProcess.StartAloneAsync("2.1");
        var hostsFile = Path.Combine(Directory.CreateDirectory(Path.Combine(containerd.HostsDirectory, "r")).FullName, "hosts.toml");
        await using var agent = await TestAgent.StartAsync(
            containerd, [], options => options with { HostsDirectory = containerd.HostsDirectory, Inspect = true });
        var checker = ActivatorUtilities.CreateInstance<NodeChecker>(agent.Services, new FakeTimeProvider());

        var atStart = await CountChecksAsync();
        checker.Report!.Verdict.ShouldBe(FlavorVerdict.Compatible, string.Join('\n', checker.Report.Findings));
        atStart.ShouldBe(1);

        await File.WriteAllTextAsync(hostsFile, "server = \"https://r\"\n[host]\n", TestContext.Current.CancellationToken);
        (await CountChecksAsync()).ShouldBe(1);

        await File.WriteAllTextAsync(hostsFile, "not TOML", TestContext.Current.CancellationToken);
        (await CountChecksAsync()).ShouldBe(3);

        async Task<int> CountChecksAsync()
        {
            var checks = 0;
            for (var period = 0; period < 3; period++)
            {
                var before = checker.Report;
                await checker.CheckIfDueAsync(TestContext.Current.CancellationToken);
                checks += ReferenceEquals(before, checker.Report) ? 0 : 1;
            }

            return checks;
        }
    }

    [Fact]
    public async Task An_agent_that_inspects_reports_a_foreign_hosts_file_that_names_it()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        var file = Path.Combine(Directory.CreateDirectory(_files.PathOf("certs.d/docker.io")).FullName, "hosts.toml");
        await using var agent = await StartAgentAsync(containerd);
        var url = HostsTarget.AgentUrl(agent.Services.GetRequiredService<AgentOptions>().RegistryAddress);
        await Eventually.IsTrueAsync(() => Read() is { State: "NotWritten", IsNamedByOthers: false }, "nothing names the agent");

        await File.WriteAllTextAsync(file, $"[host.\"{url}\"]\ncapabilities = [\"pull\"]\n", TestContext.Current.CancellationToken);

        await Eventually.IsTrueAsync(() => Read().IsNamedByOthers, "the file is found");
        Read().Message.ShouldContain(file);

        RegistryState Read() => agent.Services.GetRequiredService<NodeStatus>().ReadEssentials().Registries[0];
    }

    /// <summary>The agent only inspects the node, so that the test alone writes to certs.d.</summary>
    private Task<TestAgent> StartAgentAsync(ContainerdProcess containerd)
    {
        var hosts = _files.PathOf("certs.d");
        var config = _files.Write(
            "config.toml", $"version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\nconfig_path = \"{hosts}\"\n");
        return TestAgent.StartAsync(
            containerd, [], options => options with { HostsDirectory = hosts, ContainerdConfig = config, Inspect = true });
    }

    private async Task ShouldReportUntilDeletedAsync()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        Directory.CreateDirectory(_files.PathOf("certs.d/other"));
        var other = _files.Write("certs.d/other/hosts.toml", "not TOML");
        await using var agent = await StartAgentAsync(containerd);
        var checker = agent.Services.GetRequiredService<NodeChecker>();
        var stopping = agent.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;

        await Eventually.IsTrueAsync(() => stopping.IsCancellationRequested || IsReported(), "the check names the file");
        stopping.IsCancellationRequested.ShouldBeFalse(string.Join('\n', agent.Log.Errors));
        checker.Report!.Findings.ShouldContain(finding => finding.Evidence == other, "one file hides no other");

        File.Delete(_hostsFile);
        await Eventually.IsTrueAsync(() => !IsReported(), "the finding ends");

        bool IsReported() => checker.Report is { } report && report.Findings.Any(finding =>
            finding.Reason == Finding.HostsFileInvalid && finding.Message.Contains(_hostsFile, StringComparison.Ordinal));
    }

    private sealed class UnreadableHost() : HostRoot("/")
    {
        public override string At(string path) => throw new UnauthorizedAccessException(path);
    }

    /// <summary>Removes a file's folder at the moment when the file is about to be read.</summary>
    private sealed class VanishingFolder(string file) : HostRoot("/")
    {
        public override string At(string path)
        {
            if (path == file)
            {
                Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
            }

            return base.At(path);
        }
    }
}
