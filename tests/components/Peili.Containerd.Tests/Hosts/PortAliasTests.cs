using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>nerdctl reads <c>HOST:443</c>, then <c>_default</c>, then <c>HOST</c>.</summary>
public sealed class PortAliasTests : IDisposable
{
    private const string Agent = "https://127.0.0.1:29950";
    private const string Mirror = "https://mirror.test";
    private const string WithMirror = $"server = \"https://quay.test\"\n[host.\"{Mirror}\"]\n";

    private static readonly HostsSettings s_settings =
        new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.SecretEntry], PortAliases = true };

    private readonly CertsDirectory _certs = new();

    public static TheoryData<string> Trees => [.. CertsTrees.All.Keys];

    public void Dispose() => _certs.Dispose();

    [Theory]
    [MemberData(nameof(Trees))]
    public void Second_run_changes_nothing_and_cleanup_restores_the_originals(string tree)
    {
        var (make, _) = CertsTrees.All[tree];
        make(_certs);
        var before = _certs.Snapshot();

        _certs.Configure(s_settings);

        _certs.Configure(s_settings).ShouldBeEmpty();
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    [Theory]
    [InlineData("quay.test", "https://quay.test")]
    [InlineData("docker.io", "https://registry-1.docker.io")]
    public void Alias_has_the_agent_the_mirrors_and_the_registry_by_its_default_address(string registry, string server)
    {
        _certs.Write($"{registry}/hosts.toml", $"server = \"{server}\"\n[host.\"{Mirror}\"]\n");

        _certs.Configure(s_settings);

        UrlsOf($"{registry}:443").ShouldBe([Agent, Mirror, string.Empty]);
    }

    [Fact]
    public void Alias_has_the_certificates_of_the_registry()
    {
        _certs.Write("quay.test/ca.crt", "-----BEGIN CERTIFICATE-----\n");

        _certs.Configure(s_settings);

        HostsOf("quay.test:443")[^1].Authorities.ShouldBe([_certs.File("quay.test/ca.crt")]);
    }

    [Theory]
    [InlineData($"[host.\"http://plain.test\"]\n[host.\"{Mirror}\"]\n")]
    [InlineData($"[host.\"https://unverified.test\"]\nskip_verify = true\n[host.\"{Mirror}\"]\n")]
    [InlineData($"server = \"http://quay.test\"\n[host.\"{Mirror}\"]\n")]
    public void Alias_has_no_host_without_verified_TLS(string hosts)
    {
        _certs.Write("quay.test/hosts.toml", hosts);

        _certs.Plan(s_settings).Warnings.ShouldHaveSingleItem().ShouldContain("no verified TLS");
        _certs.Configure(s_settings);

        UrlsOf("quay.test:443").ShouldBe([Agent, Mirror, string.Empty]);
    }

    [Fact]
    public void Alias_excludes_the_registry_without_upstream()
    {
        _certs.Write("quay.test/hosts.toml", WithMirror);

        _certs.Configure(s_settings with { Upstream = false });

        UrlsOf("quay.test:443").ShouldBe([Agent, Mirror, Agent]);
    }

    [Theory]
    [InlineData("_default")]
    [InlineData("quay.test:443")]
    [InlineData("quay.test_443_")]
    public void Folder_that_nerdctl_read_first_before_gets_no_other_hosts(string folder)
    {
        _certs.Write("quay.test/hosts.toml", WithMirror);
        Directory.CreateDirectory(_certs.File(folder));

        _certs.Configure(s_settings);

        UrlsOf("quay.test:443").ShouldBe([Agent, folder == "_default" ? string.Empty : "https://quay.test:443"]);
    }

    [Fact]
    public void Alias_is_not_written_without_the_default_or_for_replaced_hosts()
    {
        _certs.Write("quay.test/hosts.toml", WithMirror);

        _certs.Configure(s_settings with { Registries = ["quay.test"] });
        _certs.Configure(s_settings with { ReplaceExisting = true });

        Directory.Exists(_certs.File("quay.test:443")).ShouldBeFalse();
    }

    [Fact]
    public void Alias_is_deleted_with_the_folder_of_its_registry()
    {
        _certs.Write("quay.test/hosts.toml", WithMirror);
        _certs.Configure(s_settings);
        Directory.Delete(_certs.File("quay.test"), recursive: true);

        _certs.Configure(s_settings).ShouldHaveSingleItem().Action.ShouldBe(HostsAction.Removed);

        Directory.GetDirectories(_certs.Path).ShouldBe([_certs.File("_default")]);
    }

    [Fact]
    public void Later_folder_of_an_administrator_replaces_the_alias()
    {
        _certs.Write("quay.test/hosts.toml", WithMirror);
        _certs.Configure(s_settings);
        Directory.CreateDirectory(_certs.File("quay.test_443_"));

        _certs.Configure(s_settings);

        Directory.Exists(_certs.File("quay.test:443")).ShouldBeFalse();
        UrlsOf("quay.test:443").ShouldBe([Agent, "https://quay.test:443"]);
    }

    private IEnumerable<string> UrlsOf(string registry) => HostsOf(registry).Select(host => host.Url);

    private IReadOnlyList<RegistryHost> HostsOf(string registry) =>
        HostsInForce.Find([_certs.Path], registry, HostsSettings.AllReleases[^1], path => HostsFolder.Read(HostRoot.Own, path)).Declared;
}
