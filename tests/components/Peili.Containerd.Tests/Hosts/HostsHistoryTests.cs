using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>What an agent does with files that its settings do not ask for.</summary>
public sealed class HostsHistoryTests : IDisposable
{
    private const string DefaultFile = "_default/hosts.toml";
    private const string OwnersFile = "[host.\"https://owner.test\"]\n";

    private static readonly HostEntry s_cache = new("https://cache.test/v2/hub")
    {
        OverridePath = true,
        DialTimeout = "3s",
        AuthorityText = TestCertificate.Pem,
        Headers = new Dictionary<string, string> { ["authorization"] = "Basic eDp5" },
    };

    private static readonly HostsSettings s_all =
        new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.SecretEntry], PortAliases = true };

    private static readonly HostsSettings s_hub = s_all with { Registries = ["docker.io"] };
    private static readonly HostsSettings s_site = s_all with { Hosts = [s_cache], Upstream = false };

    private readonly CertsDirectory _certs = new();

    private string Authorities => Path.Combine(_certs.StatePath, "mirrors");

    public void Dispose() => _certs.Dispose();

    [Theory]
    [InlineData("recorded")]
    [InlineData("unrecorded")]
    [InlineData("damaged")]
    public void The_registry_of_a_site_survives_an_inspection_and_returns_when_Peili_leaves(string records)
    {
        _certs.Write("quay.io/hosts.toml", OwnersFile);
        var owners = _certs.Snapshot();
        _certs.Configure(s_site);
        var configured = _certs.Snapshot();
        Age(records);

        _certs.Open().Release(s_all).ShouldBeEmpty();
        _certs.Serve(s_all);
        _certs.Open().DeleteUnusedAuthorities();
        _certs.Read(DefaultFile).ShouldNotContain(s_cache.Url);
        _certs.Release();

        _certs.Snapshot().ShouldBe(configured);
        Directory.GetFiles(Authorities).ShouldHaveSingleItem();
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(owners);
        Directory.Exists(Authorities).ShouldBeFalse();
    }

    [Fact]
    public void Runs_of_configure_add_up_and_outlast_settings_and_restarts_until_the_agent_leaves()
    {
        _certs.Configure(s_hub);
        _certs.Configure(s_hub with { Registries = ["quay.io"] });
        var configured = _certs.Snapshot();

        _certs.Serve(s_all with { Upstream = false });
        _certs.Serve(s_hub);
        _certs.Open().Withdraw(new Uri(CertsDirectory.Entry.Url));
        _certs.Serve(s_hub);

        _certs.Snapshot().ShouldBe(configured);
        _certs.Release();
        _certs.Snapshot().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("unrecorded")]
    [InlineData("lost")]
    public void A_file_of_an_unknown_author_that_has_only_the_agent_goes(string records)
    {
        _certs.Write("quay.io/hosts.toml", OwnersFile);
        _certs.Serve(s_all with { Hosts = [CertsDirectory.Entry with { Url = "http://[::1]:5050" }], ReplaceExisting = true });
        Age(records);

        _certs.Serve(s_hub);

        _certs.Snapshot().Keys.ShouldBe(["docker.io", "docker.io/hosts.toml", "quay.io", "quay.io/hosts.toml"]);
        _certs.Read("quay.io/hosts.toml").ShouldBe(OwnersFile);
    }

    [Theory]
    [InlineData("unrecorded", true, false)]
    [InlineData("unrecorded", true, true)]
    [InlineData("unrecorded", false, true)]
    [InlineData("lost", true, true)]
    public void A_cache_or_a_ban_of_an_unknown_author_stays_without_the_agent_until_the_remedy(string records, bool hasCache, bool hasBan)
    {
        _certs.Serve(s_all with { Hosts = hasCache ? [.. s_all.Hosts, s_cache] : s_all.Hosts, Upstream = !hasBan });
        _certs.Open().Withdraw(new Uri(CertsDirectory.Entry.Url));
        Age(records);

        _certs.Serve(s_hub);

        _certs.Read(DefaultFile).ShouldNotMatch("00000|X-Peili-Node");
        _certs.Read(DefaultFile).Contains("Basic eDp5", StringComparison.Ordinal).ShouldBe(hasCache);
        var leftover = _certs.Open().FindLeftovers().ShouldHaveSingleItem();
        leftover.Mirrors.ShouldBe(hasCache ? [s_cache.Url] : []);
        leftover.BansUpstream.ShouldBe(hasBan);
        _certs.Serve(s_hub).ShouldBeEmpty();

        _certs.Serve(s_all);
        _certs.Serve(s_hub);
        _certs.Open().FindLeftovers().ShouldBeEmpty();
        _certs.Snapshot().Keys.ShouldBe(["docker.io", "docker.io/hosts.toml"]);
    }

    [Fact]
    public void An_upgrade_that_also_stops_mirroring_lifts_the_ban()
    {
        _certs.Serve(s_all with { Upstream = false });
        Age("unrecorded");

        _certs.Open().Release(s_all);

        _certs.Snapshot().ShouldBeEmpty();
    }

    [Fact]
    public void The_remedy_for_one_registry_also_removes_its_copy_for_nerdctl()
    {
        _certs.Write("quay.io/hosts.toml", OwnersFile);
        _certs.Serve(s_all with { Upstream = false });
        Age("unrecorded");
        _certs.Serve(s_hub);

        _certs.Serve(s_hub with { Registries = ["quay.io"] });
        _certs.Serve(s_hub);

        _certs.Open().FindLeftovers().ShouldHaveSingleItem().Registry.ShouldBe(HostsDirectory.Default);
    }

    [Fact]
    public void An_upgrade_with_the_same_settings_rewrites_nothing_and_makes_the_agent_the_author()
    {
        var cached = s_all with { Hosts = [.. s_all.Hosts, s_cache] };
        _certs.Serve(cached);
        Age("unrecorded");

        _certs.Serve(cached).ShouldBeEmpty();
        _certs.Serve(s_hub);
        _certs.Open().DeleteUnusedAuthorities();

        _certs.Snapshot().Keys.ShouldBe(["docker.io", "docker.io/hosts.toml"]);
        Directory.Exists(Authorities).ShouldBeFalse();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_stays_only_if_containerd_no_longer_reads_its_source(bool isSourceRead)
    {
        using var second = new CertsDirectory();
        second.Write("quay.io/hosts.toml", OwnersFile);
        _certs.Serve(s_all with { FurtherFolders = [second.Path] });
        string[] further = isSourceRead ? [second.Path] : [];

        _certs.Serve(s_hub with { FurtherFolders = further, ReadFolders = [_certs.Path, .. further] });

        Directory.Exists(_certs.File("quay.io")).ShouldBe(!isSourceRead);
        if (!isSourceRead)
        {
            _certs.Read("quay.io/hosts.toml").ShouldContain(OwnersFile);
            _certs.Read("quay.io/hosts.toml").ShouldNotContain("127.0.0.1");
        }
    }

    [Fact]
    public void A_link_to_the_folder_of_a_mirrored_registry_does_not_take_the_agent_out_of_it()
    {
        _certs.Write("docker.io/hosts.toml", OwnersFile);
        Directory.CreateSymbolicLink(_certs.File("registry-1.docker.io"), "docker.io");
        _certs.Serve(s_hub);

        _certs.Serve(s_hub).ShouldBeEmpty();

        _certs.Release();
        _certs.Read("docker.io/hosts.toml").ShouldBe(OwnersFile);
    }

    [Fact]
    public void The_backup_of_Spegel_is_no_registry_and_loses_our_hosts()
    {
        _certs.Write("quay.io/hosts.toml", OwnersFile);
        _certs.Serve(s_all with { ReplaceExisting = true });
        _certs.Write("_backup/hosts.toml", _certs.Read(DefaultFile));
        _certs.Write("hosts.toml", _certs.Read(DefaultFile));
        Directory.Move(_certs.File("quay.io"), _certs.File("_backup/quay.io"));
        Directory.Move(_certs.File("_default"), _certs.File("_backup/_default"));

        _certs.Serve(s_all);
        _certs.Read("_backup/quay.io/hosts.toml").ShouldBe(OwnersFile);
        File.Exists(_certs.File("_backup/hosts.toml")).ShouldBeFalse();
        _certs.Release();

        _certs.Snapshot().Keys.ShouldBe(["_backup", "_backup/quay.io", "_backup/quay.io/hosts.toml"]);
    }

    [Fact]
    public void No_crash_of_an_agent_loses_the_registry_of_a_site()
    {
        var hasCrashed = true;
        for (var operation = 0; hasCrashed; operation++)
        {
            using var certs = new CertsDirectory();
            certs.Configure(s_site);
            var configured = certs.Snapshot();
            var hosts = certs.Open(new CrashingFiles(operation, false));
            try
            {
                hosts.Configure(s_all with { Author = HostsAuthor.Serve });
                hosts.Configure(s_hub with { Author = HostsAuthor.Serve });
                hosts.Release(s_hub with { Hosts = [] });
                hasCrashed = false;
            }
            catch (CrashException)
            {
                certs.Release();
            }

            certs.Snapshot().ShouldBe(configured, $"operation {operation}");
        }
    }

    private void Age(string records)
    {
        var backups = Path.Combine(_certs.StatePath, "hosts");
        foreach (var record in Directory.GetFiles(backups, "record.json", SearchOption.AllDirectories))
        {
            if (records == "damaged")
            {
                File.WriteAllText(record, "");
            }
            else if (records == "unrecorded")
            {
                File.Delete(record);
            }
        }

        if (records == "lost")
        {
            Directory.Delete(backups, recursive: true);
        }
    }
}
