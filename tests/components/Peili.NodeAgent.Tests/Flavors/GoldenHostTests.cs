using System.Text;
using Peili.AgentApi.Reports.Checks;
using Peili.Flavors;
using Peili.NodeAgent.Features.Remediation;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>Realistic files of hosts of every flavor: what check makes of them, and that its remedy is one.</summary>
public sealed class GoldenHostTests
{
    public static TheoryData<string> Everything => [.. GoldenHost.Names];

    public static TheoryData<string> Wanting => [.. GoldenHost.Names.Where(name =>
    {
        using var host = new GoldenHost(name);
        return host.ExpectedVerdict == FlavorVerdict.NeedsConfiguration;
    })];

    public static TheoryData<string> Discarding => ["eks-al2", "eks-al2023", "eks-al2023-1.29", "kind", "minikube"];

    [Fact]
    public void Every_flavor_has_a_host() => GoldenHost.Names
        .Select(name =>
        {
            using var host = new GoldenHost(name);
            return host.ExpectedFlavor;
        })
        .Distinct().Order(StringComparer.Ordinal).ShouldBe(FlavorCatalog.BuiltIn.Flavors.Select(flavor => flavor.Name).Order(StringComparer.Ordinal));

    [Theory]
    [MemberData(nameof(Everything))]
    public void A_host_is_told_and_judged(string name)
    {
        using var host = new GoldenHost(name);
        host.Flavor.Name.ShouldBe(host.ExpectedFlavor);

        var report = host.Check();

        Reasons(report).ShouldBe(host.ExpectedFindings.Order(StringComparer.Ordinal), Words(report));
        report.Verdict.ShouldBe(host.ExpectedVerdict);
        var remedies = report.Findings.Where(finding => finding.Severity != FindingSeverity.Information).Select(finding => finding.Remedy).ToList();
        remedies.ShouldAllBe(remedy => remedy != null);
        if (host.ExpectedRemedy is { } remedy)
        {
            remedies.ShouldContain(said => said!.Contains(remedy, StringComparison.Ordinal), Words(report));
        }
    }

    [Theory]
    [InlineData("ca = \"/etc/missing.pem\"\n[host]\n", "containerd fails every pull from registry.corp: /etc/missing.pem does not exist")]
    [InlineData("\ufeff[host.\"http://127.0.0.1:29950\"]\nskip_verify = \"true\"\n", "containerd ignores this file")]
    public void A_hosts_file_that_containerd_cannot_use_is_a_finding(string text, string message)
    {
        using var host = new GoldenHost("aks");
        host.Write("/etc/containerd/certs.d/registry.corp/hosts.toml", text);

        var finding = host.Check().Findings.First(finding => finding.Reason == Finding.HostsFileInvalid);

        finding.Message.ShouldStartWith(message);
        finding.Evidence.ShouldBe("/etc/containerd/certs.d/registry.corp/hosts.toml");
    }

    [Theory]
    [MemberData(nameof(Wanting))]
    public void The_remedy_makes_a_host_compatible(string name)
    {
        using var host = new GoldenHost(name);
        PlatformStandIns.Apply(host, host.Check());
        Remediate(host);

        var report = host.Check();

        report.Verdict.ShouldBe(FlavorVerdict.Compatible, Words(report));
        Planner(host).Make().Edits.ShouldBeEmpty();
    }

    [Fact]
    public void The_remedy_for_GKE_names_no_registry_that_is_in_use()
    {
        using var host = new GoldenHost("gke");

        var snippet = host.Check().Findings.First(finding => finding.Reason == Finding.ConfigPathUnset).Snippet.ShouldNotBeNull();

        snippet.Split('\n').Where(line => line.Contains("server:", StringComparison.Ordinal)).ShouldBe(["- server: unused.invalid"]);
    }

    [Theory]
    [InlineData("mirror.gcr.io", true)]
    [InlineData("registry-1.docker.io", false)]
    public void A_GKE_node_whose_entry_for_Docker_Hub_ends_at_its_web_site_mirrors_and_gets_a_remedy(string mirror, bool isReported)
    {
        using var host = new GoldenHost("gke-registry-hosts");
        host.Write(
            "/etc/containerd/hosts.d/docker.io/hosts.toml",
            $"server = 'docker.io'\n[host.'http://127.0.0.1:29950']\n[host.'https://{mirror}']\n");

        var report = host.Check();

        report.Verdict.ShouldBe(FlavorVerdict.Compatible, Words(report));
        report.Findings.Any(finding => finding.Remedy?.StartsWith("Remove docker.io from registryHosts", StringComparison.Ordinal) == true)
            .ShouldBe(isReported);
    }

    [Theory]
    [InlineData("registry-1.docker.io", FlavorVerdict.Compatible)]
    [InlineData("ghcr.io", FlavorVerdict.NeedsConfiguration)]
    public void An_account_in_Bottlerockets_settings_hides_the_agent_unless_it_is_for_Docker_Hub(string registry, FlavorVerdict verdict)
    {
        using var host = new GoldenHost("eks-bottlerocket-mirrors");
        host.Write($"/etc/containerd/certs.d/{registry}/credentials.toml", "username = 'user'\n");

        host.Check().Verdict.ShouldBe(verdict, Words(host.Check()));
    }

    [Fact]
    public void A_full_disk_is_reported_and_is_no_reason_to_have_containerd_keep_every_layer()
    {
        using var host = new GoldenHost("kind") { IsLayerDiskFull = true };

        var finding = host.Check().Findings.Single(finding => finding.Reason == Finding.LayersDiscarded);

        finding.Severity.ShouldBe(FindingSeverity.Information);
        finding.Message.ShouldContain("Free disk space");
    }

    [Theory]
    [MemberData(nameof(Discarding))]
    [InlineData("talos-1.13")]
    [InlineData("talos-1.14")]
    public void Without_kept_layers_a_discarding_host_needs_a_remedy_that_works(string name)
    {
        using var host = new GoldenHost(name) { KeepsLayers = false };
        Reasons(host.Check()).ShouldContain(nameof(Finding.LayersDiscarded));

        if (host.Flavor.Name == "talos")
        {
            PlatformStandIns.Apply(host, host.Check());
        }

        Remediate(host);

        host.Check().Verdict.ShouldBe(FlavorVerdict.Compatible, Words(host.Check()));
    }

    [Fact]
    public void The_default_list_works_on_k0s_with_the_hosts_directory_that_the_remedy_names()
    {
        using var host = new GoldenHost("k0s-1.36");
        host.Check().Findings[0].Remedy.ShouldNotBeNull().ShouldContain("hostsPath to /etc/containerd/certs.d");

        host.Check(hosts: "/etc/containerd/certs.d").Verdict.ShouldBe(FlavorVerdict.Compatible);
    }

    [Fact]
    public void What_check_prints_for_kind_can_be_pasted()
    {
        using var host = new GoldenHost("kind") { KeepsLayers = false };
        PlatformStandIns.PatchByKind(host, SnippetOf(host, Finding.LayersDiscarded));
        host.Check().Verdict.ShouldBe(FlavorVerdict.Compatible);
    }

    [Theory]
    [InlineData("k0s-1.35")]
    [InlineData("k0s-1.36")]
    public void What_check_prints_for_k0s_is_what_remediate_writes(string name)
    {
        using var host = new GoldenHost(name);
        var edit = Planner(host).Make().Edits.ShouldHaveSingleItem();
        Containerd.Toml.TomlDocument.Parse(edit.After).Root.ToString().ShouldBe(Containerd.Toml.TomlDocument.Parse(SnippetOf(host, Finding.ConfigPathUnset, Finding.ConfigPathList)).Root.ToString());
    }

    /// <summary>A change of anything else would show here.</summary>
    [Theory]
    [MemberData(nameof(Wanting))]
    [MemberData(nameof(Discarding))]
    [InlineData("kubeadm-2.2")]
    public void Remediate_changes_no_line_but_those_of_its_settings(string name)
    {
        using var host = new GoldenHost(name) { KeepsLayers = false };
        foreach (var edit in Planner(host).Make().Edits.Where(edit => edit.Before is not null))
        {
            var before = Encoding.UTF8.GetString(edit.Before!).Split('\n');
            var after = Encoding.UTF8.GetString(edit.After).Split('\n');
            before.Except(after).Concat(after.Except(before)).ShouldAllBe(line =>
                line.Contains("config_path", StringComparison.Ordinal) || line.Contains("discard_unpacked_layers", StringComparison.Ordinal)
                || line.Contains("disabled_plugins", StringComparison.Ordinal) || line.Contains("registry]", StringComparison.Ordinal));
        }
    }

    private static void Remediate(GoldenHost host)
    {
        var plan = Planner(host).Make();
        new FileChanges(host.Root, host.StatePath, plan.Edits).Apply(DateTimeOffset.UnixEpoch);
        if (host.Flavor.Name == "k0s")
        {
            PlatformStandIns.RestartByK0s(host);
        }
    }

    private static Planner Planner(GoldenHost host) => new(host.Root, host.Flavor, host.Flavor.Paths.Config!, host.Flavor.Paths.Hosts!, host.Release!.Value);

    private static string SnippetOf(GoldenHost host, params Finding[] reasons) =>
        host.Check().Findings.First(finding => reasons.Contains(finding.Reason)).Snippet.ShouldNotBeNull();

    private static IEnumerable<string> Reasons(CheckReport report) => report.Findings
        .Where(finding => finding.Severity != FindingSeverity.Information).Select(finding => finding.Reason.ToString()).Order(StringComparer.Ordinal);

    private static string Words(CheckReport report) => string.Join('\n', report.Findings.Select(finding => $"{finding.Reason} {finding.Message} ({finding.Evidence}): {finding.Remedy}"));
}
