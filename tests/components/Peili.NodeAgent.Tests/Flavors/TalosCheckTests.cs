using Peili.AgentApi.Reports.Checks;
using Peili.Flavors;
using Peili.LocalCluster;
using Peili.NodeAgent.Mirror.Node.Checks;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>What check says of the files that Talos has generated, on a node whose agent cannot write them.</summary>
public sealed class TalosCheckTests
{
    private const string Wildcard = "agent-appended/_default";

    [Theory]
    [InlineData("docker.io", "http://cache.corp.test:5000")]
    [InlineData("quay.io", "https://own.corp.test:5443/v2/quay")]
    public void An_agent_behind_another_mirror_is_a_note(string registry, string mirror)
    {
        using var host = new GoldenHost("talos-1.13");
        HostsOf(host).Patch(Wildcard, $"agent-appended/{registry}");

        var report = host.Check();

        report.Verdict.ShouldBe(FlavorVerdict.Compatible);
        var note = report.Findings.Where(finding => finding.Reason == Finding.AgentBypassed).ShouldHaveSingleItem();
        note.Message.ShouldStartWith($"{TalosHosts.Usual}/{registry}/hosts.toml has {mirror} before the agent");
        note.Remedy.ShouldNotBeNull().ShouldContain("talosctl edit machineconfig");
    }

    [Fact]
    public void The_image_cache_of_Talos_may_come_before_the_agent()
    {
        using var host = new GoldenHost("talos-1.13");
        var text = TalosHosts.Recorded("agent-appended/docker.io")
            .Replace("cache.corp.test:5000", "127.0.0.1:3172", StringComparison.Ordinal);
        HostsOf(host).Patch(new Dictionary<string, string> { ["_default"] = text });

        host.Check().Findings.ShouldNotContain(finding => finding.Reason == Finding.AgentBypassed);
    }

    [Theory]
    [InlineData("http://127.0.0.1:29950", FlavorVerdict.NeedsConfiguration)]
    [InlineData("http://127.0.0.1:29950/v2", FlavorVerdict.Compatible)]
    public void With_overridePath_the_agents_endpoint_needs_the_path_of_the_API(string endpoint, FlavorVerdict verdict)
    {
        using var host = new GoldenHost("talos-1.13");
        HostsOf(host).Patch(new Dictionary<string, string> { ["_default"] = $"[host]\n[host.'{endpoint}']\noverride_path = true\n" });

        var report = host.Check();

        report.Verdict.ShouldBe(verdict);
        report.Findings.Where(finding => finding.Severity == FindingSeverity.Warning)
            .ShouldAllBe(finding => finding.Remedy!.EndsWith("http://127.0.0.1:29950/v2.", StringComparison.Ordinal));
    }

    [Fact]
    public void The_agents_endpoint_may_end_with_a_slash()
    {
        using var host = new GoldenHost("talos-1.13");
        HostsOf(host).Patch(new Dictionary<string, string> { ["_default"] = "[host]\n[host.'http://127.0.0.1:29950/']\n" });

        host.Check().Verdict.ShouldBe(FlavorVerdict.Compatible);
    }

    [Theory]
    [InlineData("_default", true)]
    [InlineData("ghcr.io", true)]
    [InlineData("own.corp.test:5443", false)]
    public void An_entry_for_one_registry_is_noted_if_others_are_to_be_mirrored(string mirrored, bool isNoted)
    {
        using var host = new GoldenHost("talos-1.14") { MirroredRegistries = [mirrored] };
        HostsOf(host).Patch(TalosHosts.FilesOf("agent-and-own-ca"));

        var report = host.Check();

        report.Verdict.ShouldBe(FlavorVerdict.Compatible);
        report.Findings.Any(finding => finding.Message.Contains("only for own.corp.test:5443", StringComparison.Ordinal)).ShouldBe(isNoted);
    }

    /// <summary>With the agent as its only endpoint, Talos drops the CA of a registry.</summary>
    [Fact]
    public void The_remedy_for_a_registry_with_its_own_CA_lists_the_registry_after_the_agent()
    {
        using var host = new GoldenHost("talos-1.13");
        HostsOf(host).Patch(Wildcard, "owner/own.corp.test_5443_");

        var hidden = host.Check().Findings.Single(finding => finding.Reason == Finding.DefaultHidden);

        hidden.Snippet.ShouldNotBeNull().ShouldContain("endpoints: [\"http://127.0.0.1:29950\", \"https://registry.example\"]");
        HostsOf(host).Patch(Wildcard, "agent-and-own-ca/own.corp.test_5443_");
        host.Check().Verdict.ShouldBe(FlavorVerdict.Compatible);
    }

    [Theory]
    [InlineData("talos-1.13", FlavorVerdict.Compatible, "at the next reboot")]
    [InlineData("aks", FlavorVerdict.NeedsConfiguration, "after a restart")]
    public void A_configuration_that_is_newer_than_containerd_is_a_note_only_on_Talos(string name, FlavorVerdict verdict, string effect)
    {
        using var host = new GoldenHost(name);
        if (host.Flavor.Name == "talos")
        {
            HostsOf(host).Patch(Wildcard);
            host.Write("/etc/cri/conf.d/cri.toml", File.ReadAllText(GoldenHost.SourceOf(name, "patched/cri-with-account.toml")));
        }

        var report = host.Check(daemon: new DaemonAnswers { Version = $"{host.Release}", Started = DateTimeOffset.UnixEpoch });

        report.Verdict.ShouldBe(verdict);
        report.Findings.Single(finding => finding.Reason == Finding.EditedSinceStart).Message.ShouldEndWith(effect);
    }

    [Fact]
    public void A_setting_that_containerd_does_not_run_with_is_still_a_warning()
    {
        using var host = new GoldenHost("talos-1.13");
        HostsOf(host).Patch(Wildcard);

        var report = host.Check(daemon: new DaemonAnswers { Version = "2.2.7", Running = new(TalosHosts.Usual, false) });

        report.Findings.Single(finding => finding.Reason == Finding.EditedSinceStart).Severity.ShouldBe(FindingSeverity.Warning);
    }

    [Fact]
    public void The_sample_is_the_patch_that_check_prints()
    {
        using var host = new GoldenHost("talos-1.13");

        var printed = host.Check().Findings.Single(finding => finding.Reason == Finding.HostsDirectoryOwned).Snippet.ShouldNotBeNull();

        File.ReadAllText(Checkout.PathOf("config", "samples", "talos_machine_patch.yaml")).ShouldEndWith(printed);
    }

    [Fact]
    public void The_printed_patch_has_the_agents_own_port()
    {
        using var host = new GoldenHost("talos-1.13") { Agent = new Uri("http://127.0.0.1:5050") };

        var printed = host.Check().Findings.Single(finding => finding.Reason == Finding.HostsDirectoryOwned).Snippet;

        printed.ShouldNotBeNull().ShouldContain("endpoints: [\"http://127.0.0.1:5050\"]");
    }

    private static TalosHosts HostsOf(GoldenHost host) => new(host.Root.At(TalosHosts.Usual), TalosHosts.Usual);
}
