using Peili.Containerd.Configuration;
using Peili.Containerd.Toml;
using Peili.Flavors;
using Peili.NodeAgent.Features.Remediation;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>A remedy for EKS survives the boot, and keeps the owner's settings, whichever plugin names the user data has.</summary>
[Tier(Tier.Integration)]
public sealed class NodeadmTests
{
    private const string LayersFile = $"{NodeadmStandIn.DropIns}/90-peili.yaml";
    private const string UnpackingFile = $"{NodeadmStandIn.DropIns}/90-peili-unpacking.yaml";
    private const string NodeConfig = "apiVersion: node.eks.aws/v1alpha1\nkind: NodeConfig\nspec:\n  containerd:\n    config: |\n";

    private const string OldNames =
        "[plugins.'io.containerd.grpc.v1.cri'.containerd.runtimes.gvisor]\nruntime_type = 'io.containerd.runsc.v1'\n";

    private const string NewNames =
        "[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.gvisor]\nruntime_type = 'io.containerd.runsc.v1'\n";

    /// <summary>Has only a setting that Peili's file has too, and one whose name is the same in both versions.</summary>
    private const string NewNamesLikePeilis = "[plugins.'io.containerd.cri.v1.images']\ndiscard_unpacked_layers = false\n"
        + "[plugins.'io.containerd.grpc.v1.cri']\nstream_idle_timeout = '1h'\n";

    public static TheoryData<string, string> Nodes => new()
    {
        { "2.2.7", "" },
        { "2.2.7", "[debug]\nlevel = 'warn'\n" },
        { "2.2.7", OldNames },
        { "2.2.7", $"version = 2\n{OldNames}" },
        { "2.2.7", NewNames },
        { "2.2.7", NewNamesLikePeilis },
        { "1.7.34", "" },
        { "1.7.34", OldNames },
    };

    [Theory]
    [MemberData(nameof(Nodes))]
    public async Task Remediation_lasts(string release, string userData)
    {
        using var host = await BootNewAsync(release, userData);
        int? unpacks = host.Release is { Major: >= 2 } ? 12 : null;

        Remediate(host, unpacks);
        await NodeadmStandIn.BootAsync(host, userData);

        await ShouldWorkAsync(host, userData);
        Plan(host, unpacks).Edits.ShouldBeEmpty();
        Plan(host, null).Edits.ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Nodes))]
    public async Task Snippets_of_check_can_be_pasted(string release, string userData)
    {
        using var host = await BootNewAsync(release, userData);

        foreach (var finding in (Finding[])[Finding.LayersDiscarded, Finding.ConfigPathList, Finding.UnpackingInTurn])
        {
            if (host.Check().Findings.FirstOrDefault(found => found.Reason == finding)?.Snippet is { } snippet)
            {
                host.Write($"{NodeadmStandIn.DropIns}/{finding}.yaml", snippet);
                await NodeadmStandIn.BootAsync(host, userData);
            }
        }

        await ShouldWorkAsync(host, userData);
        host.Check().Findings.ShouldNotContain(found => found.Reason == Finding.UnpackingInTurn);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task Harmful_files_of_the_last_release_are_replaced(bool hasLayersFile, bool hasBootedWithThem)
    {
        var userData = hasLayersFile ? OldNames : $"""
            [plugins.'io.containerd.grpc.v1.cri']
            containerd.discard_unpacked_layers = false
            registry.config_path = '/etc/containerd/certs.d'
            {OldNames}
            """;
        using var host = await BootNewAsync("2.2.7", userData);
        host.Write(UnpackingFile, $"""
            {NodeConfig}      version = 3
                  [plugins."io.containerd.transfer.v1.local"]
                    max_concurrent_unpacks = 6
            """);
        if (hasLayersFile)
        {
            host.Write(LayersFile, $"""
                {NodeConfig}      version = 3
                      [plugins."io.containerd.cri.v1.images"]
                        discard_unpacked_layers = false
                      [plugins."io.containerd.cri.v1.images".registry]
                        config_path = "/etc/containerd/certs.d"
                """);
        }

        if (hasBootedWithThem)
        {
            await NodeadmStandIn.BootAsync(host, userData);
        }

        IsCalledHarmful(host).ShouldBeTrue();

        Remediate(host, null);
        Plan(host, null).Edits.ShouldBeEmpty();
        IsCalledHarmful(host).ShouldBe(hasBootedWithThem, "only a boot ends the harm of a boot");
        await NodeadmStandIn.BootAsync(host, userData);

        await ShouldWorkAsync(host, userData);
        Plan(host, 6).Edits.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(null)]
    [InlineData("{\"spec\":")]
    [InlineData("{\"spec\":[]}")]
    public async Task Unknown_user_data_gets_the_harmless_names(string? cache)
    {
        using var host = await BootNewAsync("2.2.7", OldNames);
        File.Delete(host.Root.At(host.Flavor.Remediation.BootSettings!));
        if (cache is not null)
        {
            host.Write(host.Flavor.Remediation.BootSettings!, cache);
        }

        Remediate(host, null);
        await NodeadmStandIn.BootAsync(host, OldNames);

        await ShouldWorkAsync(host, OldNames);
    }

    [Fact]
    public async Task Version_3_alone_in_the_user_data_is_repaired()
    {
        using var host = await BootNewAsync("2.2.7", "version = 3\n");
        IsCalledHarmful(host).ShouldBeTrue();
        host.Write(NodeadmStandIn.Config, "version = 3\n[plugins.'io.containerd.cri.v1.images']\ndiscard_unpacked_layers = true\n");

        Remediate(host, null);
        await NodeadmStandIn.BootAsync(host, "version = 3\n");

        await ShouldWorkAsync(host, "");
    }

    [Fact]
    public async Task Hosts_folder_of_the_owner_stays()
    {
        const string userData = "[plugins.'io.containerd.grpc.v1.cri'.registry]\nconfig_path = '/opt/own'\n";
        using var host = await BootNewAsync("2.2.7", userData);

        Remediate(host, null);
        await NodeadmStandIn.BootAsync(host, userData);

        ConfigurationReader.Read(host.Root, NodeadmStandIn.Config, host.Release!.Value).Images.ConfigPath.Value.ShouldBe("/opt/own");
    }

    private static async Task<GoldenHost> BootNewAsync(string release, string userData)
    {
        ReleaseNumber.TryParse(release, out var number).ShouldBeTrue();
        var host = new GoldenHost("eks-al2023") { Release = number, KeepsLayers = false };
        await NodeadmStandIn.BootAsync(host, userData);
        return host;
    }

    private static async Task ShouldWorkAsync(GoldenHost host, string userData)
    {
        var plugins = TomlDocument.Parse(await NodeadmStandIn.RunContainerdAsync(host, "dump")).Find("plugins")!;
        var images = plugins.Find("io.containerd.cri.v1.images")!;
        var runtimes = plugins.Find("io.containerd.cri.v1.runtime", "containerd", "runtimes")!;
        images.Find("pinned_images", "sandbox")!.AsString().ShouldBe(NodeadmStandIn.SandboxImage);
        images.Find("registry", "config_path")!.AsString().ShouldStartWith("/etc/containerd/certs.d");
        images.Find("discard_unpacked_layers")!.ToString().ShouldBe("false");
        runtimes.Find("runc", "options", "SystemdCgroup")!.ToString().ShouldBe("true");
        (runtimes.Find("gvisor") is not null).ShouldBe(userData.Contains("gvisor", StringComparison.Ordinal));
        host.Check().Verdict.ShouldBe(FlavorVerdict.Compatible);
        IsCalledHarmful(host).ShouldBeFalse();
    }

    private static bool IsCalledHarmful(GoldenHost host) => host.Check().Findings.Any(found => found.Reason == Finding.NodeConfigHarmful);

    private static Plan Plan(GoldenHost host, int? unpacks) =>
        new Planner(host.Root, host.Flavor, NodeadmStandIn.Config, host.Flavor.Paths.Hosts!, host.Release!.Value)
        {
            ConcurrentUnpacks = unpacks,
        }.Make();

    private static void Remediate(GoldenHost host, int? unpacks)
    {
        var plan = Plan(host, unpacks);
        plan.Refusal.ShouldBeNull();
        new FileChanges(host.Root, host.StatePath, plan.Edits).Apply(DateTimeOffset.UnixEpoch);
    }
}
