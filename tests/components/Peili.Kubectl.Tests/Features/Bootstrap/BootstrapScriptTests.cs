using Peili.Containerd.Toml;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Features.Bootstrap;
using Peili.Kubectl.Tests.Support;

namespace Peili.Kubectl.Tests.Features.Bootstrap;

/// <summary>The script for new nodes, run by a real shell on the files of each flavor.</summary>
public sealed class BootstrapScriptTests
{
    private const string Config = "/etc/containerd/config.toml";
    private const string Hosts = "/etc/containerd/certs.d";
    private const string Url = "http://lb.test:29954";
    private const string Version2 = "io.containerd.grpc.v1.cri";
    private const string Version3 = "io.containerd.cri.v1.images";

    private static readonly FlavorCatalog s_flavors = FlavorCatalog.BuiltIn;
    private static readonly string s_digest = $"sha256:{new string('a', 64)}";
    private static readonly string s_sandbox = $"registry.k8s.io/pause@{s_digest}";
    private static readonly RegistryMirrorSpec s_spec = new()
    {
        Bootstrap = new BootstrapSpec { Address = "lb.test", SandboxImage = $"registry.k8s.io/pause:3.10@{s_digest}" },
    };

    public static TheoryData<string> WithScript { get; } =
        [.. s_flavors.Flavors.Where(flavor => flavor.Bootstrap.Edits != BootstrapKind.None).Select(flavor => flavor.Name)];

    [Fact]
    public void Every_flavor_that_can_mirror_has_a_script_or_its_own_reason() =>
        s_flavors.Flavors.ShouldAllBe(flavor => flavor.Verdict == FlavorVerdict.Unsupported || flavor.Bootstrap.Text != flavor.Why);

    [Theory]
    [MemberData(nameof(WithScript))]
    public async Task The_entry_can_only_pull_and_a_second_run_changes_nothing(string flavor)
    {
        using var node = new MachineImage();
        node.InstallFakeK0s("v1.36.3+k0s.0");

        await RunAsync(node, flavor);

        foreach (var registry in new[] { "registry.test:5000", "registry.k8s.io" })
        {
            var hosts = Parse(node, $"{s_flavors.Get(flavor).Paths.Hosts}/{registry}/hosts.toml");
            hosts.Find("host", Url, "capabilities").ShouldNotBeNull().ToString().ShouldBe("[\"pull\"]");
            TextOf(hosts.Find("server")).ShouldBe("", "k3s skips the registry without this key");
        }

        var first = node.ReadAll();
        await RunAsync(node, flavor);
        node.ReadAll().ShouldBe(first);
    }

    [Fact]
    public async Task A_run_with_a_new_address_replaces_the_old_one()
    {
        using var node = new MachineImage();
        await RunAsync(node, "kubeadm");
        var expected = node.ReadAll().Select(file => file.Replace("lb.test", "new.test", StringComparison.Ordinal)).ToArray();

        await RunAsync(node, "kubeadm", s_spec with { Bootstrap = s_spec.Bootstrap with { Address = "new.test" } });

        node.ReadAll().ShouldBe(expected);
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(2, "[plugins.\"io.containerd.grpc.v1.cri\".registry.mirrors]\n")]
    [InlineData(2, "[plugins.\"io.containerd.grpc.v1.cri\"] # mine\r\n  sandbox_image=\"pause:3.6\"\r\n  sandbox_mode = \"x\"\r\n")]
    [InlineData(3, "[plugins]\n [plugins.'io.containerd.cri.v1.images'.pinned_images]\n  sandbox = 'pause:3'\n")]
    [InlineData(4, "[plugins.'io.containerd.cri.v1.images'.registry]\n  config_path = ''\n")]
    [InlineData(3, "[plugins.'io.containerd.cri.v1.images']\n  pinned_images = { sandbox = 'pause:3', other = 'a}b' } # mine\n")]
    [InlineData(3, "[plugins.'io.containerd.cri.v1.images']\n  pinned_images = { }\n  registry = {headers = {a = ['b']}}\n")]
    [InlineData(3, "[plugins]\n  'io.containerd.cri.v1.images' = { snapshotter = 'overlayfs' }\n")]
    [InlineData(3, "[plugins.'io.containerd.cri.v1.images']\n  pinned_images.other = 'a'\n  text = '''\n[registry]\n'''\n")]
    public async Task The_sandbox_image_and_config_path_are_set_in_their_tables_only(int version, string tables)
    {
        using var node = new MachineImage();
        node.Write(Config, $"version = {version}\n{tables}[plugins.other]\n  config_path = '/other'\n  sandbox = 'kept'");

        await RunAsync(node, "kubeadm");

        var config = Parse(node, Config);
        ShouldHaveSettings(config, version, Hosts);
        (TextOf(config.Find("plugins", "other", "config_path")), TextOf(config.Find("plugins", "other", "sandbox")))
            .ShouldBe(("/other", "kept"));
    }

    [Theory]
    [InlineData("v1.35.1+k0s.0", 2)]
    [InlineData("v1.36.0+k0s.0", 3)]
    public async Task The_drop_in_of_k0s_has_the_form_of_its_version(string k0s, int version)
    {
        const string DropIn = "/etc/k0s/containerd.d/peili-bootstrap.toml";
        using var node = new MachineImage();
        node.InstallFakeK0s(k0s);

        await RunAsync(node, "k0s");

        node.Read(DropIn).ShouldStartWith($"version = {version}\n");
        ShouldHaveSettings(Parse(node, DropIn), version, "/etc/k0s/containerd.d/certs.d");

        node.Write("/etc/k0s/containerd.d/cri-registry.toml", "  config_path = \"/etc/k0s/containerd.d/certs.d\"\n");
        await RunAsync(node, "k0s");
        node.Read(DropIn).ShouldNotContain("config_path");
    }

    [Fact]
    public async Task K3s_gets_the_sandbox_image_as_its_own_setting()
    {
        using var node = new MachineImage();
        node.Write("/etc/rancher/k3s/registries.yaml", "mirrors:\n  # \"*\":\n  quay.io:\n    endpoint: [\"https://registry.k8s.io\"]\n");

        await RunAsync(node, "k3s");

        node.Read("/etc/rancher/k3s/config.yaml.d/90-peili.yaml").ShouldBe($"pause-image: \"{s_sandbox}\"\n");
    }

    [Theory]
    [InlineData("_default")]
    [InlineData("registry.test_5000_")]
    public async Task The_entry_goes_into_the_file_that_containerd_reads(string folder)
    {
        const string Mine = "server = \"https://mine\"\n[host.\"http://mirror\"]\n  ca = \"ca.pem\"";
        using var node = new MachineImage();
        node.Write($"{Hosts}/{folder}/hosts.toml", Mine);

        await RunAsync(node, "kubeadm");

        node.Read($"{Hosts}/{folder}/hosts.toml").ShouldStartWith($"{Mine}\n[host.\"{Url}\"]");
        Parse(node, $"{Hosts}/{folder}/hosts.toml").Find("host", Url).ShouldNotBeNull();
        Directory.Exists(node.PathOf($"{Hosts}/registry.test:5000")).ShouldBeFalse();
    }

    [Fact]
    public async Task Certificates_without_a_hosts_file_stay_in_use()
    {
        const string Folder = "/etc/docker/certs.d/registry.k8s.io";
        using var node = new MachineImage();
        Array.ForEach(["ca.crt", "me.cert", "me.key"], name => node.Write($"{Folder}/{name}", ""));

        await RunAsync(node, "kubeadm");

        var hosts = Parse(node, $"{Hosts}/registry.k8s.io/hosts.toml");
        hosts.Find("ca")!.ToString().ShouldBe($"[\"{Folder}/ca.crt\"]");
        hosts.Find("client")!.ToString().ShouldBe($"[[\"{Folder}/me.cert\", \"{Folder}/me.key\"]]");
    }

    [Fact]
    public async Task A_path_stays_text()
    {
        const string Odd = "/etc/it's\"$(false)`false`\\n*/certs.d";
        using var node = new MachineImage();

        await RunAsync(node, "kubeadm", s_spec with { Containerd = new ContainerdSpec { HostsPath = Odd } });

        ShouldHaveSettings(Parse(node, Config), 2, Odd);
        Parse(node, $"{Odd}/registry.k8s.io/hosts.toml").Find("host", Url).ShouldNotBeNull();
    }

    [Theory]
    [InlineData("kubeadm", Config, "disabled_plugins = [\"cri\"]\n", "must have version 2 or newer")]
    [InlineData("kubeadm", Config, "version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry.mirrors.\"a\"]\n", "move them to")]
    [InlineData("kubeadm", Config, "version = 2\n[plugins.'io.containerd.grpc.v1.cri']\nregistry = {mirrors = {a = {}}}", "move them to")]
    [InlineData("kubeadm", Config, "version = 3\n[plugins.'io.containerd.cri.v1.images']\npinned_images = []\n", "is not a table")]
    [InlineData("kubeadm", Config, "version = 3\nroot\n", "line 2 is not valid TOML")]
    [InlineData("kubeadm", Hosts + "/registry.k8s.io/hosts.toml", "host = {}\n", "in braces")]
    [InlineData("kubeadm", Hosts + "/_default/hosts.toml", "host = {}\n", "in braces")]
    [InlineData("kubeadm", "/etc/docker/certs.d/_default/hosts.toml", "[host]\n", "move that folder")]
    [InlineData("k3s", "/etc/rancher/k3s/registries.yaml", "mirrors:\n  \"*\":\n", "has an entry")]
    [InlineData("rke2", "/etc/rancher/rke2/registries.yaml", "configs:\r\n  registry.test:5000:\r\n", "has an entry")]
    [InlineData("k0s", "/etc/k0s/containerd.toml", "", "install k0s first")]
    public async Task What_the_script_would_break_is_refused_and_left_as_it_is(string flavor, string file, string text, string message)
    {
        using var node = new MachineImage();
        node.Write(file, text);
        var before = node.ReadAll();

        var result = await node.RunAsync(Render(flavor, s_spec));

        result.ExitCode.ShouldBe(1);
        result.Error.ShouldContain(message);
        node.ReadAll().ShouldBe(before);
    }

    private static void ShouldHaveSettings(TomlDocument config, int version, string hosts)
    {
        var sandbox = version == 2
            ? config.Find("plugins", Version2, "sandbox_image")
            : config.Find("plugins", Version3, "pinned_images", "sandbox");
        TextOf(sandbox).ShouldBe(s_sandbox);
        TextOf(config.Find("plugins", version == 2 ? Version2 : Version3, "registry", "config_path")).ShouldBe(hosts);
    }

    private static string Render(string flavor, RegistryMirrorSpec spec) =>
        BootstrapScript.Render(s_flavors.Get(flavor), spec, $"registry.test:5000/peili-agent@{s_digest}");

    private static async Task RunAsync(MachineImage node, string flavor, RegistryMirrorSpec? spec = null)
    {
        var result = await node.RunAsync(Render(flavor, spec ?? s_spec));
        (result.ExitCode, result.Error).ShouldBe((0, ""));
    }

    private static TomlDocument Parse(MachineImage node, string file) => TomlDocument.Parse(node.Read(file), file);

    private static string? TextOf(TomlValue? value) => (value as TomlScalar)?.Value as string;
}
