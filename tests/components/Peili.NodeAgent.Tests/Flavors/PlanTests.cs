using System.Text.RegularExpressions;
using Grpc.Core;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Cri;
using Peili.Flavors;
using Peili.NodeAgent.Features.Remediation;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>The plan of every test host, as shipped and as owners change it.</summary>
public sealed partial class PlanTests
{
    public static MatrixTheoryData<string, OwnersChange> Hosts =>
        new(GoldenHost.Names.Where(HasContainerd), Enum.GetValues<OwnersChange>());

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [Tier(Tier.E2E)]
    [MemberData(nameof(Hosts))]
    public async Task After_the_plan_a_real_containerd_loads_CRI_and_the_findings_are_gone(string name, OwnersChange change)
    {
        using var host = new GoldenHost(name);
        var owner = new NodeOwner(host);
        owner.Make(change);
        var report = host.Check();
        var plan = PlanOf(report);
        if (host.Flavor.Name == "talos" && change != OwnersChange.None)
        {
            plan.Steps[0].Remedy.ShouldStartWith("Peili has no steps for this on Talos");
            return;
        }

        foreach (var step in StepStart().Split(plan.Instructions).Where(step => step.Length > 0))
        {
            var wasDown = owner.Read().CriRefusal is not null;
            owner.Take(step, report);
            (wasDown || owner.Read() is { CriRefusal: null, Refusal: null }).ShouldBeTrue($"this step takes the node down: {step}");
        }

        if (host.Flavor.Name == "k0s" && change != OwnersChange.OwnConfiguration)
        {
            PlatformStandIns.RestartByK0s(host);
        }

        var generation = host.Release!.Value is { Major: 1, Minor: var minor } ? $"1.{minor}" : "2.1";
        await using var containerd = await ContainerdProcess.StartOnHostAsync(generation, host.Root.At("/"), host.Flavor.Paths.Config!);
        var daemon = await DaemonInquiry.AskAsync(containerd.Socket, Cancellation);

        (daemon.HasCri, daemon.CriError).ShouldBe((true, null), plan.ToString());
        PlanOf(host.Check(daemon: daemon with { ContentRoot = null })).Summary.ShouldBeEmpty(plan.ToString());
        owner.Read().Images.HostsDirectories.ShouldContain(folder => host.Root.IsSame(host.Flavor.Paths.Hosts!, folder), plan.ToString());
        if (change == OwnersChange.OwnConfiguration)
        {
            owner.Read().Images.MaxConcurrentDownloads.Value.ShouldBe(NodeOwner.OwnDownloads, plan.ToString());
        }
        else if (change != OwnersChange.None && !owner.HasUsedPlatform && owner.Read().Images.ConfigPath.Source is not null)
        {
            (await PullAsync(containerd)).ShouldContain($"{NodeOwner.Mirror}/app/manifests/1", customMessage: plan.ToString());
        }
    }

    [Theory]
    [MemberData(nameof(Hosts))]
    public void Remediation_is_planned_where_it_repairs_the_node_and_nowhere_else(string name, OwnersChange change)
    {
        using var host = new GoldenHost(name);
        new NodeOwner(host).Make(change);
        var plan = PlanOf(host.Check());
        var paths = host.Flavor.Paths;

        var edits = new Planner(host.Root, host.Flavor, paths.Config!, paths.Hosts!, host.Release!.Value).Make().Edits;
        new FileChanges(host.Root, host.StatePath, edits).Apply(DateTimeOffset.UnixEpoch);

        var hasRepaired = !plan.IsRemediated && PlanOf(host.Check()).IsRemediated;
        plan.CanRemediate(host.Flavor).ShouldBe(hasRepaired, plan.ToString());
    }

    [Fact]
    public void The_summary_names_every_obstacle_and_a_step_that_is_read_alone_does_too()
    {
        using var host = new GoldenHost("kubeadm-1.7");
        new NodeOwner(host).Make(OwnersChange.LegacyTables);

        var plan = PlanOf(host.Check());

        plan.Steps.Select(step => step.Reason).ShouldBe(["LegacyMirrors", "LegacyTls", "ConfigPathUnset"]);
        plan.Summary.ShouldMatch(@"^registry\.mirrors is set.*\.tls is set.*config_path is not set");
        plan.Steps[^1].Remedy.ShouldStartWith("First take the earlier step, for registry.mirrors and registry.configs.*.tls. Delete");
        plan.Instructions.ShouldNotContain("remediate");
    }

    [Theory]
    [InlineData("mirrors.'*'.endpoint = ['user:secret@cache.test']", "_default", "[host.\"https://cache.test\"]\n  capabilities")]
    [InlineData("mirrors.'r.test:5000'.endpoint = ['http://r.test:5000/']", "r.test:5000", "server = \"http://r.test:5000\"\n[host]\n")]
    [InlineData("mirrors.'r.test'.endpoint = ['localhost:5001/v2']", "r.test", "[host.\"http://localhost:5001\"]")]
    [InlineData(
        "mirrors.'*'.endpoint = ['https://cache.test']\nconfigs.'r.test'.tls = { ca_file = '/ca', cert_file = '/c', key_file = '/k' }",
        "r.test",
        "server = \"https://r.test\"\nca = \"/ca\"\nclient = [[\"/c\", \"/k\"]]\n[host.\"https://cache.test\"]")]
    public void The_hosts_files_of_the_plan_keep_what_the_tables_say(string tables, string folder, string text)
    {
        using var host = new GoldenHost("kubeadm-1.7");
        host.Write("/etc/containerd/config.toml", $"version = 2\n[plugins.'io.containerd.grpc.v1.cri'.registry]\n{tables}\n");

        host.Check().Findings[0].Snippet.ShouldNotBeNull().ShouldContain($"# /etc/containerd/certs.d/{folder}/hosts.toml\n{text}");
    }

    [Fact]
    public void A_drop_in_that_empties_config_path_is_the_cause_and_the_file_to_edit()
    {
        const string Setting = "[plugins.'io.containerd.cri.v1.images'.registry]\nconfig_path";
        using var host = new GoldenHost("kubeadm-2.2") { Release = new(2, 1, 9) };
        host.Write("/etc/containerd/config.toml", $"version = 3\nimports = ['/etc/site.toml']\n{Setting} = '/etc/containerd/certs.d'\n");
        host.Write("/etc/site.toml", $"version = 3\n{Setting} = ''\n");

        var step = PlanOf(host.Check()).Steps.ShouldHaveSingleItem();

        (step.Reason, step.Evidence).ShouldBe(("ConfigPathUnset", "/etc/site.toml:3"));
        step.Remedy.ShouldContain("in /etc/site.toml");
    }

    [Fact]
    public void A_default_node_of_kind_is_advised_no_restart()
    {
        using var host = new GoldenHost("kind");

        host.Check().Findings.ShouldAllBe(finding => finding.Remedy == null);
    }

    private static bool HasContainerd(string name)
    {
        using var host = new GoldenHost(name);
        return host.Release is not null;
    }

    private static NodePlan PlanOf(CheckReport report) => new(report.Findings.Select(finding => finding.ToStep()));

    /// <summary>No host answers. Returns containerd's log, which has the URLs that it has tried.</summary>
    private static async Task<string> PullAsync(ContainerdProcess containerd)
    {
        using var cri = new CriClient(containerd.Socket);
        await Eventually.NoLongerThrowsAsync<RpcException>(() => cri.GetSettingsAsync(Cancellation));
        await Should.ThrowAsync<RpcException>(() => cri.PullImageAsync($"{NodeOwner.Registry}/app:1", Cancellation));
        return await File.ReadAllTextAsync(containerd.LogFile, Cancellation);
    }

    [GeneratedRegex(@"\n(?=\d+\. )", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex StepStart();
}
