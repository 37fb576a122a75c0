using System.Net.Sockets;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Commands;

/// <summary><c>configure</c>, <c>cleanup</c> and <c>check</c> on a host with k0s, whose running containerd is a socket that answers nothing.</summary>
[Tier(Tier.E2E)]
public sealed class K0sHostTests : IDisposable
{
    private const string Folder = "/etc/k0s/containerd.d";
    private const string Mirror = "http://10.0.0.10:5000";

    private static readonly string[] s_airGap = ["--flavor", "k0s", "--no-agent", "--mirror", Mirror, "--registry", "quay.io", "--no-upstream"];

    private readonly TestDirectory _host = new();
    private Socket? _containerd;

    public void Dispose()
    {
        _containerd?.Dispose();
        _host.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_folder_that_a_running_k0s_watches_stays(bool runs)
    {
        (await RunAsync("configure", [.. s_airGap, "--containerd-version", "2.3"])).Status.ShouldBe(0);
        if (runs)
        {
            Start(version: 3);
        }

        (await RunAsync("cleanup")).Status.ShouldBe(0);

        Directory.Exists(At(Folder)).ShouldBe(runs);
        (runs ? Directory.GetFileSystemEntries(At(Folder)) : []).ShouldBeEmpty();
    }

    /// <summary>With <c>--keep-configured</c>, it does what an agent does when it leaves the node.</summary>
    [Theory]
    [InlineData("--keep-configured")]
    [InlineData]
    public async Task Taking_the_hosts_files_back_removes_no_entry_that_k0s_watches(params string[] options)
    {
        Start(version: 3);
        Write(
            $"{Folder}/own.toml",
            $"version = 3\n[plugins.\"io.containerd.cri.v1.images\".registry]\nconfig_path = \"{Folder}/certs.d:/etc/docker/certs.d\"\n");
        (await RunAsync("configure", "--flavor", "k0s", "--containerd-version", "2.3")).Status.ShouldBe(0);

        (await RunAsync("cleanup", options)).Status.ShouldBe(0);

        Directory.GetFileSystemEntries(At(Folder), "*", SearchOption.AllDirectories).Select(Path.GetFileName)
            .ShouldBe(["certs.d", "certs.d:", "own.toml"], ignoreOrder: true);
    }

    [Fact]
    public async Task A_running_k0s_gets_no_drop_in_that_its_containerd_does_not_read()
    {
        Start(version: 2);

        var (status, _, errors) = await RunAsync("configure", [.. s_airGap, "--containerd-version", "2.3"]);

        status.ShouldBe(1);
        errors.ShouldContain("stop k0s first");
        Directory.Exists(At(Folder)).ShouldBeFalse();
        (await RunAsync("configure", [.. s_airGap, "--containerd-version", "1.7"])).Status.ShouldBe(0);
    }

    [Fact]
    public async Task What_a_second_configure_takes_away_is_shown()
    {
        await RunAsync("configure", [.. s_airGap, "--containerd-version", "2.3"]);

        var (status, output, _) = await RunAsync("configure", "--flavor", "k0s", "--containerd-version", "2.3");

        status.ShouldBe(0);
        output.ShouldContain($"\n-[host.\"{Mirror}\"]\n");
        output.ShouldEndWith($"wrote {Folder}/certs.d/quay.io/hosts.toml\nwrote {Folder}/certs.d/_default/hosts.toml\n", customMessage: output);
    }

    [Theory]
    [InlineData("2.3", 1)]
    [InlineData("1.7", 0)]
    public async Task A_list_that_is_read_later_is_named_where_it_keeps_our_files_from_counting(string containerd, int status)
    {
        var plugin = status == 0 ? "io.containerd.grpc.v1.cri" : "io.containerd.cri.v1.images";
        Write($"{Folder}/zz.toml", $"version = {status + 2}\n[plugins.\"{plugin}\".registry]\nconfig_path = \"/etc/containerd/certs.d:/etc/docker/certs.d\"\n");

        // A file of somebody else rules out the link that would make the list work.
        Write("/etc/containerd/certs.d/other.example/hosts.toml", "server = \"https://mirror.example\"\n");

        var result = await RunAsync("configure", [.. s_airGap, "--containerd-version", containerd]);

        result.Status.ShouldBe(status, result.Errors);
        (status == 0 || result.Errors.Contains($"{Folder}/zz.toml:3: config_path is a list", StringComparison.Ordinal)).ShouldBeTrue(result.Errors);
    }

    [Theory]
    [InlineData("2.3.3")]
    [InlineData("1.7.34")]
    public async Task What_configure_wrote_is_judged_before_the_first_start(string containerd)
    {
        await RunAsync("configure", "--flavor", "k0s", "--containerd-version", containerd);
        Write($"{Folder}/aa.toml", $"version = {(containerd[0] == '1' ? 2 : 3)}\n[plugins.\"{(containerd[0] == '1' ? "io.containerd.grpc.v1.cri" : "io.containerd.cri.v1.images")}\"]\nmax_concurrent_downloads = 3\n");
        Write($"{Folder}/zz.toml", "[debug]\nlevel = \"info\"\n");

        var (status, output, errors) = await RunAsync("check", "--flavor", "k0s", "--containerd-version", containerd);

        status.ShouldBe(0, output + errors);
    }

    /// <summary>containerd 1 would not load its CRI plugin with both.</summary>
    [Theory]
    [InlineData("1.7.24", 1)]
    [InlineData("2.3.3", 0)]
    public async Task Certificates_in_containerds_configuration_exclude_a_folder_for_containerd_1(string containerd, int status)
    {
        var (version, plugin) = status == 0 ? (3, "io.containerd.cri.v1.images") : (2, "io.containerd.grpc.v1.cri");
        Write(
            $"{Folder}/tls.toml",
            $"version = {version}\n[plugins.\"{plugin}\".registry.configs.\"reg.corp\".tls]\ninsecure_skip_verify = true\n");

        var result = await RunAsync("configure", [.. s_airGap, "--containerd-version", containerd]);

        result.Status.ShouldBe(status, result.Errors);
        Directory.GetFileSystemEntries(At(Folder)).Length.ShouldBe(status == 0 ? 3 : 1);
        if (status != 0)
        {
            result.Errors.ShouldContain($"{Folder}/tls.toml:2:");
            result.Errors.ShouldContain("registry.configs.\"reg.corp\".tls and config_path exclude each other");
            (await RunAsync("check", "--flavor", "k0s", "--containerd-version", containerd)).Output.ShouldMatch($@"LegacyTls +{Folder}/tls\.toml:3");
            var remedy = await RunAsync("remediate", "--dry-run", "--flavor", "k0s", "--containerd-version", containerd);
            (remedy.Status, remedy.Output.Contains("registry.configs.\"reg.corp\".tls is set", StringComparison.Ordinal)).ShouldBe((2, true), remedy.Output + remedy.Errors);
        }
    }

    /// <summary>k0s makes containerd's configuration of the drop-ins when it starts; what it made before does not count, and is gone after a reboot.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stopped_k0s_is_judged_by_its_drop_ins(bool isRebooted)
    {
        Write("/etc/k0s/containerd.toml", "# k0s_managed=true\nversion = 2\nimports = [\"/run/k0s/containerd-cri.toml\"]\n");
        if (!isRebooted)
        {
            Write("/run/k0s/containerd-cri.toml", "version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\nconfig_path = \"\"\n");
        }

        string[] node = ["--flavor", "k0s", "--containerd-version", "1.7.24"];
        var remedy = await RunAsync("remediate", [.. node, "--dry-run"]);
        (await RunAsync("configure", node)).Status.ShouldBe(0);
        var judged = await RunAsync("check", node);

        remedy.Status.ShouldBe(0, remedy.Output + remedy.Errors);
        remedy.Output.ShouldContain($"+++ {Folder}/cri-registry.toml");
        judged.Status.ShouldBe(0, judged.Output + judged.Errors);
    }

    private void Start(int version)
    {
        Write("/etc/k0s/containerd.toml", $"# k0s_managed=true\nversion = {version}\n");
        Directory.CreateDirectory(At("/run/k0s"));
        _containerd = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        _containerd.Bind(new UnixDomainSocketEndPoint(At("/run/k0s/containerd.sock")));
        _containerd.Listen();
    }

    private Task<(int Status, string Output, string Errors)> RunAsync(string command, params string[] arguments) =>
        AgentExecutable.RunAsync([command, "--host-root", _host.Path, .. arguments]);

    private string At(string path) => _host.Path + path;

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), text);
    }
}
