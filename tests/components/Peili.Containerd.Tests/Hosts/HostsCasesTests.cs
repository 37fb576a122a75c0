using System.Text;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>Configurations of real nodes whose pulls ended, or went where they should not, once the agent was there. Each containerd says whom it asks; one text serves all of them.</summary>
[Tier(Tier.E2E)]
public sealed class HostsCasesTests : IDisposable
{
    private const string Agent = "http://127.0.0.1:29950/v2/app";
    private const string Mirror = "http://[fd00::10]:5000";

    private static readonly HostsSettings s_all = new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.Entry] };

    private readonly CertsDirectory _certs = new();

    public static TheoryData<string> Releases => HostsOracleTests.Releases;

    public void Dispose() => _certs.Dispose();

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_mirror_with_an_IPv6_address_is_asked(string release)
    {
        _certs.Write("reg.test/hosts.toml", "server = \"http://reg.test\"\n[host]\n");
        HostEntry[] hosts = [new("http://[::1]:29950") { Secret = "c2VjcmV0", DialTimeout = "1s" }, new(Mirror) { Headers = new Dictionary<string, string> { ["x-a"] = "b" } }];

        _certs.Plan(s_all with { Hosts = hosts }).Warnings.ShouldBeEmpty();
        _certs.Configure(s_all with { Hosts = hosts });

        string[] ours = ["http://[::1]:29950/v2/app x-peili-node=c2VjcmV0", $"{Mirror}/v2/app x-a=b"];
        (await AskAsync(release, "reg.test")).ShouldBe([.. ours, "http://reg.test/v2/app"]);
        (await AskAsync(release, "other.test")).ShouldBe([.. ours, "https://other.test/v2/app"]);
    }

    [Fact]
    public void A_release_that_is_known_has_the_plain_form()
    {
        _certs.Configure(s_all with { Hosts = [new HostEntry(Mirror)], Releases = [new ReleaseNumber(2, 1, 0)] });

        _certs.Read("_default/hosts.toml").ShouldContain($"[host.\"{Mirror}\"]\n");
    }

    /// <summary>containerd 2 asks none of [Host], but refuses the whole file for a value of the wrong type there.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_host_in_capitals_counts_as_containerd_counts_it(string release)
    {
        _certs.Write("reg.test/hosts.toml", "[Host.\"https://a.test\"]\ncapabilities = \"pull\"\n[host.\"http://b.test\"]\n");
        var before = await AskAsync(release, "reg.test");
        before.ShouldBe(release == "2.1" ? ["https://reg.test/v2/app"] : ["http://b.test/v2/app", "https://reg.test/v2/app"]);

        _certs.Configure(s_all with { Releases = [ReleaseNumber.TryParse($"{release}.0", out var number) ? number : default] });

        (await AskAsync(release, "reg.test")).ShouldBe([Agent, .. before]);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_client_certificate_that_holds_its_key_is_named_alone(string release)
    {
        _certs.Write("tls.test/ca.crt", TestCertificate.Pem);
        _certs.Write("tls.test/client.cert", TestCertificate.Pem + TestCertificate.KeyPem);

        _certs.Configure(s_all);

        _certs.Read("tls.test/hosts.toml").ShouldContain("client = [\"client.cert\"]\n");
        (await AskAsync(release, "tls.test")).ShouldBe([Agent, "https://tls.test/v2/app"]);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Without_upstream_the_registry_is_not_asked_under_any_of_its_names(string release)
    {
        _certs.Write("docker.io/hosts.toml", "server = \"https://docker.io\"\n\n[host.\"https://registry-1.docker.io\"]\n  capabilities = [\"pull\", \"resolve\"]\n");

        _certs.Configure(s_all with { Upstream = false });

        (await AskAsync(release, "docker.io")).Distinct().ShouldBe([Agent]);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Without_upstream_a_mirror_that_server_names_is_still_asked(string release)
    {
        _certs.Write("_default/hosts.toml", "server = \"http://mirror.test\"\n[host]\n");

        _certs.Configure(s_all with { Upstream = false });

        (await AskAsync(release, "far.test")).ShouldBe([Agent, "http://mirror.test/v2/app"]);
    }

    /// <summary>containerd 1 ignores a file with nothing but <c>server</c>. With the agent of 0.1.0 in it the line counted, and people rely on that.</summary>
    [Theory]
    [InlineData("1.6")]
    [InlineData("1.7")]
    public async Task A_server_without_a_host_table_is_asked_by_containerd_1_too(string release)
    {
        ReleaseNumber.TryParse(release, out var number).ShouldBeTrue();
        _certs.Write("reg.test:5000/hosts.toml", "# plain\nserver = \"http://reg.test:5000\"\n");
        _certs.Write("tls.test/hosts.toml", "server = \"https://tls.test\"\nskip_verify = true\nca = \"missing.crt\"\n");
        _certs.Write("tls.test/ca.crt", TestCertificate.Pem);
        var before = _certs.Snapshot();

        foreach (var settings in new[] { s_all with { Releases = [number] }, s_all })
        {
            _certs.Configure(settings);

            (await AskAsync(release, "reg.test:5000")).ShouldBe([Agent, "https://reg.test:5000/v2/app", "http://reg.test:5000/v2/app"]);
            (await AskAsync(release, "tls.test")).ShouldBe([Agent, "https://tls.test/v2/app"]);
            _certs.Read("tls.test/hosts.toml").ShouldContain("ca = [\"ca.crt\"]");
            _certs.Read("tls.test/hosts.toml").ShouldContain("skip_verify = true");
            (await AskAsync("2.1", "reg.test:5000")).ShouldContain("http://reg.test:5000/v2/app");
            _certs.Cleanup();
            _certs.Snapshot().ShouldBe(before);
        }
    }

    [Fact]
    public void A_server_without_a_host_table_stays_as_it_is_in_a_form_that_every_agent_reads()
    {
        _certs.Write("reg.test:5000/hosts.toml", "server = \"http://reg.test:5000\"\n");

        _certs.Configure(s_all with { Releases = [new ReleaseNumber(1, 7, 0)] });

        _certs.Read("reg.test:5000/hosts.toml").ShouldStartWith("server = \"http://reg.test:5000\"\n");
        _certs.Read("reg.test:5000/hosts.toml").ShouldContain("[host.\"https://reg.test:5000\"]\n");
    }

    /// <summary>containerd 1 ignores a file with a comma at the end of an inline table; some builds of containerd 2 read it.</summary>
    [Theory]
    [InlineData("1.6", false)]
    [InlineData("1.7", false)]
    [InlineData("2.1", true)]
    public async Task A_mirror_that_only_containerd_2_asked_is_asked_by_no_other(string release, bool isAsked)
    {
        _certs.Write("reg.test/hosts.toml", "[host.\"https://mirror.test\"]\nheader = { x-a = \"b\", }\n[host.\"http://[fd00::10]:5000\"]\n");

        _certs.Configure(s_all);

        string[] mirrors = isAsked ? ["https://mirror.test/v2/app x-a=b", $"{Mirror}/v2/app"] : [];
        (await AskAsync(release, "reg.test")).ShouldBe([Agent, .. mirrors, "https://reg.test/v2/app"]);
    }

    [Theory]
    [InlineData("1.7", "")]
    [InlineData("2.1", " x-a=b")]
    public async Task A_header_that_only_containerd_2_sent_is_sent_by_no_other(string release, string header)
    {
        _certs.Write("reg.test/hosts.toml", "header = { x-a = \"b\", }\n");

        _certs.Configure(s_all);

        (await AskAsync(release, "reg.test")).ShouldBe([Agent, $"https://reg.test/v2/app{header}"]);
    }

    [Fact]
    public async Task A_missing_certificate_in_a_file_that_containerd_1_ignores_does_not_fail_its_pulls()
    {
        _certs.Write("reg.test/hosts.toml", "# \\x41 is new in TOML 1.1\nnote = \"\\x41\"\n[host.\"https://mirror.test\"]\nca = \"missing.crt\"\n");

        _certs.Configure(s_all);

        (await AskAsync("1.7", "reg.test")).ShouldBe([Agent, "https://reg.test/v2/app"]);
    }

    [Fact]
    public async Task A_host_without_a_name_does_not_count_once_ours_comes_before_it()
    {
        _certs.Write("reg.test/hosts.toml", "[host.\"\"]\n  capabilities = [\"pull\", \"referrers\"]\n[host.\"https://mirror.test\"]\n");

        _certs.Configure(s_all);

        (await AskAsync("2.1", "reg.test")).ShouldBe([Agent, "https://mirror.test/v2/app", "https://reg.test/v2/app"]);
    }

    /// <summary>Published builds of containerd 2.0 to 2.3 crash on the other order, with every pull; Debian's does not.</summary>
    [Fact]
    public async Task Among_dotted_keys_of_a_host_skip_verify_comes_first()
    {
        _certs.Write("_default/hosts.toml", "[host.\"https://mirror.test\"]\ncapabilities = [\"pull\", \"resolve\"]\nskip_verify = true\n[host.\"http://other.test\"]\ndial_timeout = \"soon\"\n");

        _certs.Configure(s_all with { Registries = ["reg.test"] });

        _certs.Read("reg.test/hosts.toml").ShouldContain("host.\"https://mirror.test\".skip_verify = true\nhost.\"https://mirror.test\".capabilities = [\"pull\", \"resolve\"]\n");
        (await AskAsync("1.7", "reg.test")).ShouldBe([Agent, "https://mirror.test/v2/app", "http://other.test/v2/app", "https://reg.test/v2/app"]);
        (await AskAsync("2.1", "reg.test")).ShouldBe([Agent, "https://reg.test/v2/app"]);
    }

    /// <summary>No containerd reads such a file, so its mirror is not in force, and does not become so.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_file_with_two_byte_order_marks_is_not_in_force(string release)
    {
        _certs.Write("_default/hosts.toml", "\uFEFF\uFEFFserver = \"https://mirror.test\"\n[host]\n");

        _certs.Configure(s_all with { Registries = ["reg.test"] });

        (await AskAsync(release, "reg.test")).ShouldBe([Agent, "https://reg.test/v2/app"]);
    }

    /// <summary>Whoever broke nine files has a tenth that works, and a default.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Nine_broken_files_leave_the_tenth_working(string release)
    {
        string[] broken =
        [
            "server = nonsense\n", "[host.\"https://a.test\"]\n[host.\"https://a.test\"]\n", "[host.\"https://a.test\"\n", "\"\"\"", "[host.\"https://a.test\"]\ncapabilities = \"pull\"\n",
            "[host.\"https://a.test\"]\nskip_verify = \"yes\"\n", "= 1\n", "\uFEFFserver = \"https://a.test\"\n[host]\n[host]\n",
        ];
        for (var at = 0; at < broken.Length; at++)
        {
            _certs.Write($"broken{at}.test/hosts.toml", broken[at]);
        }

        _certs.Write("broken8.test/hosts.toml", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("server = \"https://a.test\"\n")]);
        _certs.Write("good.test/hosts.toml", "server = \"https://good.test\"\n[host.\"https://mirror.test\"]\n");
        var tree = _certs.Snapshot();
        string[] registries = [.. Enumerable.Range(0, 9).Select(at => $"broken{at}.test"), "good.test"];
        var before = new List<IReadOnlyList<string>>();
        foreach (var registry in registries)
        {
            before.Add(await AskAsync(release, registry));
        }

        var settings = s_all with { Registries = [HostsDirectory.Default, .. registries] };
        var told = _certs.Plan(settings) is var plan ? string.Join('\n', [.. plan.Skipped, .. plan.Warnings]) : "";
        _certs.Configure(settings);

        for (var at = 0; at < 9; at++)
        {
            told.ShouldContain($"broken{at}.test/hosts.toml");
            (await AskAsync(release, registries[at])).Except([Agent]).ShouldBe(before[at], registries[at]);
        }

        (await AskAsync(release, "good.test")).ShouldBe([Agent, "https://mirror.test/v2/app", "https://good.test/v2/app"]);
        (await AskAsync(release, "other.test")).ShouldBe([Agent, "https://other.test/v2/app"]);
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(tree);
    }

    private async Task<IReadOnlyList<string>> AskAsync(string release, string registry) => (await AskedHosts.OfAsync(release, _certs.Path, $"{registry}/app:v1")).Requests;
}
