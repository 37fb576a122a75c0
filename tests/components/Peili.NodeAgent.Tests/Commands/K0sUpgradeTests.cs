using Peili.Containerd.Toml;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Commands;

/// <summary>The drop-ins of a stopped k0s 1.35, on the way to 1.36.</summary>
[Tier(Tier.E2E)]
public sealed class K0sUpgradeTests : IDisposable
{
    private const string Folder = "/etc/k0s/containerd.d";
    private const string OldTable = "plugins.\"io.containerd.grpc.v1.cri\"";
    private const string Repair = $"version = 2\n\n[{OldTable}.registry]\nconfig_path = \"{Folder}/certs.d\"\n";
    private const string Sandbox = $"version = 2\n[{OldTable}]\n  sandbox_image = \"air.gap/pause:1\"\n";
    private const string Bootstrap = $"{Sandbox}[{OldTable}.registry]\n  config_path = \"{Folder}/certs.d\"\n";

    private readonly TestDirectory _host = new();

    public K0sUpgradeTests() => Directory.CreateDirectory(_host.Path + Folder);

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Containerd_2_reads_the_converted_drop_ins_also_after_uninstall(bool isReleased)
    {
        Write("cri-registry.toml", Repair);
        Write("peili-bootstrap.toml", Sandbox);
        Write("own.toml", "[debug]\nlevel = \"info\"\n");
        if (isReleased)
        {
            Directory.CreateDirectory(_host.PathOf("var/lib/peili"));
            _host.Write("var/lib/peili/released", "");
        }

        (await RunAsync("configure", "2.3")).Status.ShouldBe(0);

        ShouldHaveNoOldDropIn();
        Directory.Exists(At("certs.d/_default")).ShouldBe(!isReleased);
        var main = _host.Write("main.toml", $"version = 3\nimports = [\"{At("*.toml")}\"]\n");
        var dump = TomlDocument.Parse((await ContainerdProcess.DumpConfigurationAsync(main, "2.1")).ShouldNotBeNull());
        var images = dump.Find("plugins", "io.containerd.cri.v1.images").ShouldNotBeNull();
        images.Find("registry", "config_path")!.AsString().ShouldBe($"{Folder}/certs.d");
        images.Find("pinned_images", "sandbox")!.AsString().ShouldBe("air.gap/pause:1");
    }

    [Fact]
    public async Task Cleanup_removes_only_the_drop_in_of_configure_and_brings_no_old_one_back()
    {
        await RunAsync("configure", "1.7");
        Write("peili-bootstrap.toml", Bootstrap);
        await RunAsync("configure", "2.3");
        ShouldHaveNoOldDropIn();

        (await AgentExecutable.RunAsync(["cleanup", "--flavor", "k0s", "--host-root", _host.Path])).Status.ShouldBe(0);

        Directory.GetFileSystemEntries(At("")).ShouldBe([At("peili-bootstrap.toml"), At("certs.d")], ignoreOrder: true);
        ShouldHaveNoOldDropIn();
    }

    [Fact]
    public async Task The_conversion_can_be_previewed_and_undone()
    {
        Write("peili-bootstrap.toml", Bootstrap);

        (await RunAsync("configure", "2.3", "--dry-run")).Output.ShouldContain("\n+version = 3\n");
        Read("peili-bootstrap.toml").ShouldBe(Bootstrap);

        await RunAsync("configure", "2.3", "--hosts-dir", $"{Folder}/certs.d");
        ShouldHaveNoOldDropIn();

        await RunAsync("configure", "1.7");
        TomlDocument.Parse(Read("peili-bootstrap.toml")).Root.ToString().ShouldBe(TomlDocument.Parse(Bootstrap).Root.ToString());
    }

    [Theory]
    [InlineData("own.toml", "version = 2\n")]
    [InlineData("own.toml", $"[{OldTable}]\nmax_concurrent_downloads = 5\n")]
    [InlineData("peili-bootstrap.toml", $"{Sandbox}max_concurrent_downloads = 5\n")]
    public async Task An_old_drop_in_with_settings_of_the_owner_is_named_and_nothing_is_written(string name, string text)
    {
        Write("cri-registry.toml", Repair);
        Write(name, text);

        var (status, _, errors) = await RunAsync("configure", "2.3");

        status.ShouldBe(1);
        errors.ShouldContain($"{Folder}/{name}:1:");
        (Read("cri-registry.toml"), Read(name)).ShouldBe((Repair, text));
    }

    [Theory]
    [InlineData("1.7.24", 0)]
    [InlineData("2.3.4", 1)]
    public async Task Check_names_the_step_and_fails_once_it_is_due(string containerd, int status)
    {
        Write("cri-registry.toml", Repair);

        var result = await RunAsync("check", containerd);

        result.Output.ShouldContain("DropInOutdated");
        result.Output.ShouldMatch(@"configure\s+--flavor\s+k0s\s+--containerd-version\s+2\.3");
        result.Status.ShouldBe(status);
    }

    private void ShouldHaveNoOldDropIn()
    {
        foreach (var file in Directory.GetFiles(At(""), "*.toml"))
        {
            File.ReadAllText(file).ShouldNotMatch(@"version = 2|grpc\.v1\.cri", file);
        }
    }

    private Task<(int Status, string Output, string Errors)> RunAsync(string command, string containerd, params string[] more) =>
        AgentExecutable.RunAsync([command, "--host-root", _host.Path, "--flavor", "k0s", "--containerd-version", containerd, .. more]);

    private string At(string name) => $"{_host.Path}{Folder}/{name}";

    private string Read(string name) => File.ReadAllText(At(name));

    private void Write(string name, string text) => File.WriteAllText(At(name), text);
}
