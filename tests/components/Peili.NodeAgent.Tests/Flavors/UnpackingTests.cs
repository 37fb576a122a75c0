using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Configuration;
using Peili.Containerd.Daemon;
using Peili.Flavors;
using Peili.NodeAgent.Features.Remediation;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>What check says of slow unpacking, and what remediate does about it, by release and flavor.</summary>
public sealed class UnpackingTests
{
    private const string Config = "/etc/containerd/config.toml";
    private const string Four = "[plugins.'io.containerd.transfer.v1.local']\nmax_concurrent_unpacks = 4 # ours\n";

    [Theory]
    [InlineData("2.2.4", "", Finding.UnpackingInTurn, "remediate --concurrent-unpacks")]
    [InlineData("2.3.1", "", Finding.UnpackingInTurn, "remediate --concurrent-unpacks")]
    [InlineData("2.2.0", "snapshotter = 'erofs'\n", Finding.UnpackingInTurn, "remediate --concurrent-unpacks")]
    [InlineData("2.2.0", "", Finding.UnpackingInTurn, "Update containerd before you raise it")]
    [InlineData("2.2.2", Four, Finding.UnpackingUnsafe, "that the image has deleted")]
    [InlineData("2.3.0", Four, Finding.UnpackingUnsafe, "user namespace (2.3.1 and later")]
    [InlineData("2.1.4", Four, Finding.UnpackingInTurn, "requires 2.2")]
    [InlineData("2.3.4", $"max_concurrent_downloads = 10\n{Four}", Finding.UnpackingInTurn, "because max_concurrent_downloads")]
    public void Check_says_what_holds_for_the_release_and_keeps_the_verdict(string release, string settings, Finding reason, string words)
    {
        using var host = HostWith(release, settings);

        var report = host.Check();

        var finding = report.Findings.ShouldHaveSingleItem();
        finding.Reason.ShouldBe(reason);
        $"{finding.Message} {finding.Remedy}".ShouldContain(words);
        (finding.Snippet is not null).ShouldBe(words.StartsWith("remediate", StringComparison.Ordinal));
        report.Verdict.ShouldBe(FlavorVerdict.Compatible);
    }

    [Theory]
    [InlineData("2.1.4", "")]
    [InlineData("2.2.4", Four)]
    [InlineData("2.2.4", "snapshotter = 'zfs'\n")]
    public void Check_is_silent_where_nothing_can_be_gained(string release, string settings)
    {
        using var host = HostWith(release, settings);
        host.Check().Findings.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("aks")]
    [InlineData("eks-al2023")]
    [InlineData("k0s-1.36")]
    [InlineData("kind")]
    [InlineData("minikube")]
    public void Remediate_sets_it_together_with_what_mirroring_needs(string name)
    {
        using var host = new GoldenHost(name);

        Remediate(host, 6);

        UnpacksOf(host).ShouldBe(6);
        Plan(host, 6).Wish.IsFulfilled.ShouldBeTrue();
        host.Check().Findings.ShouldNotContain(finding => finding.Reason == Finding.UnpackingInTurn);
    }

    [Fact]
    public void Unasked_remediate_leaves_it_alone()
    {
        using var host = HostWith("2.3.4", "");
        Plan(host, null).Wish.IsFulfilled.ShouldBeTrue();
    }

    [Fact]
    public void It_is_changed_in_the_file_that_counts_and_no_other_byte_is()
    {
        const string DropIn = "/etc/containerd/conf.d/site.toml";
        using var host = HostWith("2.2.2", Four);
        var (root, dropIn) = (host.Read(Config), $"version = 3\n{Four}".ReplaceLineEndings("\r\n"));
        host.Write(DropIn, dropIn);

        Remediate(host, 1);

        host.Read(Config).ShouldBe(root);
        host.Read(DropIn).ShouldBe(dropIn.Replace("= 4", "= 1", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("2.1.9", "", "requires 2.2")]
    [InlineData("2.2.2", "", "that the image has deleted")]
    [InlineData("2.2.3", "", "user namespace")]
    [InlineData("2.3.4", "snapshotter = 'native'\n", "snapshotter native")]
    [InlineData("2.3.4", "use_local_image_pull = true\n", "use_local_image_pull")]
    public void Remediate_refuses_it_where_it_is_useless_or_harmful(string release, string settings, string reason)
    {
        using var host = HostWith(release, settings);

        var plan = Plan(host, 4);

        plan.Edits.ShouldBeEmpty();
        plan.Refusal.ShouldNotBeNull().ShouldContain(reason);
    }

    [Theory]
    [InlineData("2.2.1", 1)]
    [InlineData("2.2.4", 4)]
    public void Keeping_layers_does_not_put_a_harmful_setting_into_effect(string release, int then)
    {
        using var host = HostWith(release, $"discard_unpacked_layers = true\n{Four}");
        host.Check().Findings.Any(finding => finding.Reason == Finding.UnpackingUnsafe).ShouldBe(then == 1);

        Remediate(host, null);

        UnpacksOf(host).ShouldBe(then);
    }

    [Fact]
    public void A_number_in_quotes_is_named()
    {
        using var host = HostWith("2.2.7", Four.Replace("= 4", "= '4'", StringComparison.Ordinal));
        host.Check().Findings[0].Message.ShouldEndWith("max_concurrent_unpacks must be a number, without quotes");
    }

    [Fact]
    public void On_k0s_no_drop_in_is_written_that_nothing_reads()
    {
        using var host = new GoldenHost("k0s-1.36");
        host.Write(host.Flavor.Paths.Config!, $"version = 3\n{Four}");
        Plan(host, 2).Refusal.ShouldNotBeNull().ShouldContain("imports no drop-ins");
    }

    [Fact]
    public void On_EKS_a_number_that_was_set_by_hand_is_made_to_last()
    {
        using var host = new GoldenHost("eks-al2023");
        Remediate(host, null);
        host.Write(Config, host.Read(Config) + Four);
        Plan(host, 4).Edits.ShouldHaveSingleItem().Path.ShouldBe("/etc/eks/nodeadm.d/90-peili-unpacking.yaml");
    }

    [Theory]
    [InlineData("containerd.service", "", "/usr/bin/runc", true)]
    [InlineData("containerd.service", "", "/usr/bin/runc /usr/local/bin/igzip", false)]
    [InlineData("containerd.service", "Environment=PATH=/opt/bin", "/opt/bin/runc /usr/bin/igzip", true)]
    [InlineData("containerd.service", "", "/usr/local/bin/peili-agent", false)] // all that the agent's pod sees
    [InlineData("k3s.service", "", "/usr/bin/runc", false)]
    public void Slow_gzip_is_told_by_a_unit_only_if_that_shows_the_PATH_and_the_host_its_programs(string unit, string line, string programs, bool isTold)
    {
        using var host = HostWith("2.1.4", "");
        host.Write($"/etc/systemd/system/{unit}", $"[Service]\n{line}\nExecStart=/usr/bin/{Path.GetFileNameWithoutExtension(unit)}\n");
        foreach (var program in programs.Split(' '))
        {
            host.Write(program, "");
            File.SetUnixFileMode(host.Root.At(program), UnixFileMode.UserExecute);
        }

        var report = host.Check(DaemonStartup.Find(host.Root, host.Flavor.Paths.Socket!, unit).ShouldNotBeNull());

        report.Findings.Any(finding => finding is { Reason: Finding.SlowGzip, Severity: FindingSeverity.Information, Remedy: not null }).ShouldBe(isTold);
    }

    private static GoldenHost HostWith(string release, string settings)
    {
        ReleaseNumber.TryParse(release, out var number).ShouldBeTrue();
        var host = new GoldenHost("kubeadm-2.2") { Release = number };
        host.Write(Config, $"version = 3\nimports = ['conf.d/*.toml']\n[plugins.'io.containerd.cri.v1.images']\nregistry.config_path = '/etc/containerd/certs.d'\n{settings}");
        return host;
    }

    private static Plan Plan(GoldenHost host, int? unpacks) =>
        new Planner(host.Root, host.Flavor, host.Flavor.Paths.Config!, host.Flavor.Paths.Hosts!, host.Release!.Value) { ConcurrentUnpacks = unpacks }.Make();

    private static void Remediate(GoldenHost host, int? unpacks)
    {
        var plan = Plan(host, unpacks);
        plan.Refusal.ShouldBeNull();
        new FileChanges(host.Root, host.StatePath, plan.Edits).Apply(DateTimeOffset.UnixEpoch);
    }

    private static long UnpacksOf(GoldenHost host) =>
        ConfigurationReader.Read(host.Root, host.Flavor.Paths.Config!, host.Release!.Value, host.Flavor.MergedDropIns).ConcurrentUnpacks.Value;
}
