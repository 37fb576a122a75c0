using System.Text;
using Peili.Containerd.Configuration;
using Peili.Containerd.Files;
using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>What can be asked for besides the agent in front of everything.</summary>
public sealed class HostsSettingsTests : IDisposable
{
    private const string OurTable =
        "# peili: begin. Written by peili-agent; `peili-agent cleanup` takes it out again.\n"
        + "[host.\"http://127.0.0.1:29950\"]\n  capabilities = [\"pull\", \"resolve\"]\n  dial_timeout = \"1s\"\n# peili: end.\n";

    private static readonly HostsSettings s_all = new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.Entry] };

    private readonly CertsDirectory _certs = new();

    public void Dispose() => _certs.Dispose();

    /// <summary>containerd 1 ignores the hosts.toml and fails for the file beside it; containerd 2 reads the hosts.toml alone.</summary>
    [Fact]
    public void A_file_without_a_certificate_is_not_named_for_releases_that_did_not_read_it()
    {
        _certs.Write("quay.io/hosts.toml", "server = \"https://mirror.example\"\n");
        _certs.Write("quay.io/other.crt", "none");

        var plan = _certs.Plan(s_all);

        plan.Files.Single(file => file.Path == _certs.File("quay.io/hosts.toml")).After.ShouldNotContain("other.crt");
        plan.Warnings.ShouldContain(warning => warning.Contains("other.crt does not exist, or is no certificate or key", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("server = \n", "1:10")]
    [InlineData("# a\nserver = \"https://a.example\n", "2:")]
    [InlineData("[host.\"https://a.example\"]\n[host.\"https://a.example\"]\n", "2:7")]
    [InlineData("[[host]]\n", "1:1")]
    [InlineData("host = 5\n", "1:8")]
    [InlineData("[host.\"https://a.example\"]\nskip_verify = \"true\"\n", "2:15")]
    public void A_file_that_no_containerd_reads_is_named_with_its_place_and_all_others_are_written(string text, string place)
    {
        _certs.Write("docker.io/hosts.toml", CertsTrees.Mirror);
        _certs.Write("quay.io/hosts.toml", text);
        var before = _certs.Snapshot();

        _certs.Plan(s_all).Skipped.Single().ShouldStartWith($"{_certs.File("quay.io/hosts.toml")}:{place}");
        _certs.Configure(s_all).Select(change => change.Path).ShouldBe([_certs.File("docker.io/hosts.toml"), _certs.File("_default/hosts.toml")]);

        _certs.Read("quay.io/hosts.toml").ShouldBe(text);
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    [Fact]
    public void A_file_that_Windows_saved_as_Unicode_is_told_in_words()
    {
        _certs.Write("quay.io/hosts.toml", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(CertsTrees.Mirror)]);

        _certs.Plan(s_all).Skipped.Single().ShouldBe(
            $"{_certs.File("quay.io/hosts.toml")}:1:1: byte 0xFF is not UTF-8, which containerd 2 requires; "
            + "save the file as UTF-8, not as UTF-16 or Latin-1; its registry is pulled as before");
    }

    /// <summary>containerd 2.0 to 2.3 as published have a parser of TOML 1.0 that is stricter than the one of containerd 1.</summary>
    [Theory]
    [InlineData("header = { x-a = \"b\",\n x-c = \"d\" }", "2.1", true)]
    [InlineData("header = { x-a = \"b\", }", "2.3", true)]
    [InlineData("header = { x-a = \"b\", }", "2.4", false)]
    [InlineData("header = { x-a = \"b\" }", "2.1", false)]
    public void Syntax_that_only_some_builds_of_a_release_read_is_kept_and_told(string setting, string release, bool isTold)
    {
        var text = $"[host.\"https://mirror.test\"]\n{setting}\n";
        _certs.Write("reg.test/hosts.toml", text);
        ReleaseNumber.TryParse(release, out var number).ShouldBeTrue();
        var settings = new HostsSettings { Registries = ["reg.test"], Hosts = [CertsDirectory.Entry], Releases = [number] };

        var warnings = _certs.Plan(settings).Warnings;
        _certs.Configure(settings);

        _certs.Read("reg.test/hosts.toml").ShouldEndWith(text);
        warnings.Count(warning => warning.Contains("TOML 1.1", StringComparison.Ordinal)).ShouldBe(isTold ? 1 : 0);
    }

    [Theory]
    [InlineData("host.\"https://mirror.test\".capabilities = [\"pull\"]\nhost.\"https://mirror.test\" . skip_verify = true\n", "2.3", ":2:30: skip_verify is not the first")]
    [InlineData("[host]\n\"https://mirror.test\".dial_timeout = \"1s\"\n\"https://mirror.test\".skip_verify = true\n", "2.1", ":3:23: skip_verify is not the first")]
    [InlineData("host.\"https://mirror.test\".capabilities = [\"pull\"]\nhost.\"https://mirror.test\".skip_verify = true\n", "2.4", null)]
    [InlineData("host.\"https://mirror.test\".skip_verify = true\nhost.\"https://mirror.test\".capabilities = [\"pull\"]\n", "2.3", null)]
    [InlineData("[host.\"https://mirror.test\"]\ncapabilities = [\"pull\"]\nskip_verify = true\n", "2.3", null)]
    [InlineData("[host]\n\"https://mirror.test\" = { capabilities = [\"pull\"], skip_verify = true }\n", "2.3", null)]
    public void A_file_on_which_some_builds_crash_is_told(string text, string release, string? told)
    {
        ReleaseNumber.TryParse(release, out var number).ShouldBeTrue();

        var doubt = HostsInForce.FindDoubt("hosts.toml", Encoding.UTF8.GetBytes(text), number);

        (doubt ?? "").ShouldStartWith(told is null ? "" : $"hosts.toml{told}");
        (doubt is null).ShouldBe(told is null);
    }

    [Fact]
    public void Upstream_is_left_out_by_putting_its_keys_out_of_force()
    {
        _certs.Write("docker.io/hosts.toml", "# a\nserver = \"https://registry-1.docker.io\"\nca = [\n  \"/a.pem\",\n]\n[header]\n  authorization = \"x\"\n[host.\"https://b.example\"]\n");

        _certs.Configure(s_all with { Upstream = false, Registries = ["docker.io", "quay.io"] });

        _certs.Read("docker.io/hosts.toml").ShouldBe(
            "# a\n# peili: off: server = \"https://registry-1.docker.io\"\n# peili: off: ca = [\n# peili: off:   \"/a.pem\",\n# peili: off: ]\n"
            + "# peili: off: [header]\n# peili: off:   authorization = \"x\"\n"
            + OurTable.Replace("[host.", "server = \"http://127.0.0.1:29950\"\ndial_timeout = \"1s\"\n[host.", StringComparison.Ordinal) + "[host.\"https://b.example\"]\n");
        _certs.Read("quay.io/hosts.toml").ShouldStartWith("# peili: begin");
        _certs.Read("quay.io/hosts.toml").ShouldNotContain("quay.io");
    }

    [Fact]
    public void A_mirror_that_stands_for_upstream_does_so_with_its_headers_and_certificates()
    {
        var mirror = new HostEntry("https://m.example/hub")
        {
            OverridePath = true,
            Authorities = ["/ca.pem"],
            ClientCertificate = "/c.pem",
            ClientKey = "/k.pem",
            Headers = new Dictionary<string, string> { ["x-a"] = "b" },
        };

        _certs.Configure(new HostsSettings { Registries = ["quay.io"], Hosts = [mirror], Upstream = false });

        _certs.Read("quay.io/hosts.toml").ShouldContain(
            "server = \"https://m.example/hub\"\noverride_path = true\nca = [\"/ca.pem\"]\nclient = [[\"/c.pem\", \"/k.pem\"]]\n[header]\n  x-a = \"b\"\n[host.\"https://m.example/hub\"]\n"
            + "  capabilities = [\"pull\", \"resolve\"]\n  override_path = true\n  ca = [\"/ca.pem\"]\n  client = [[\"/c.pem\", \"/k.pem\"]]\n  [host.\"https://m.example/hub\".header]\n    x-a = \"b\"\n");
        File.GetUnixFileMode(_certs.File("quay.io/hosts.toml")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    [Fact]
    public void What_is_replaced_is_out_of_force_and_its_server_stays_the_registrys()
    {
        _certs.Write("docker.io/hosts.toml", "server = \"https://a.example\"\n\n[host.\"https://b.example\"]\n");

        _certs.Configure(s_all with { ReplaceExisting = true });

        _certs.Read("docker.io/hosts.toml").ShouldBe(
            "# peili: off: server = \"https://a.example\"\n\n# peili: off: [host.\"https://b.example\"]\n"
            + OurTable.Replace("[host.", "server = \"https://registry-1.docker.io\"\n[host.", StringComparison.Ordinal));
    }

    [Fact]
    public void A_host_that_is_there_already_stays_as_it_is_and_is_told()
    {
        _certs.Write("docker.io/hosts.toml", "[host.\"http://m.example\"]\n  skip_verify = true\n");

        var edits = _certs.Plan(s_all with { Registries = ["docker.io"], Hosts = [CertsDirectory.Entry, new HostEntry("http://m.example")] });

        edits.Warnings.Single().ShouldStartWith($"{_certs.File("docker.io/hosts.toml")}:1:1: [host.\"http://m.example\"] is there already");
        edits.Files.Single().After.ShouldBe(OurTable + "[host.\"http://m.example\"]\n  skip_verify = true\n");
    }

    [Theory]
    [InlineData("[host]\n[host.\"http://m.example\"]\n")]
    [InlineData("[host.\"http://m.example\"]\n")]
    public void Without_upstream_a_host_that_is_there_already_becomes_the_last(string text)
    {
        _certs.Write("docker.io/hosts.toml", text);

        _certs.Configure(new HostsSettings { Registries = ["docker.io"], Hosts = [new HostEntry("http://m.example")], Upstream = false });

        _certs.Read("docker.io/hosts.toml").ShouldBe(
            $"# peili: begin. Written by peili-agent; `peili-agent cleanup` takes it out again.\nserver = \"http://m.example\"\n# peili: end.\n{text}");
    }

    [Fact]
    public void Another_folder_is_not_cleaned_up_with_the_backups_of_this_one()
    {
        _certs.Configure(s_all);
        var other = new HostsDirectory(_certs.File("other"), _certs.StatePath);

        Should.Throw<InvalidDataException>(() => other.Cleanup()).Message.ShouldContain(_certs.Path);
        Should.Throw<InvalidDataException>(() => other.Configure(s_all)).Message.ShouldContain(_certs.Path);

        _certs.Cleanup().Count.ShouldBe(1);
    }

    [Fact]
    public void A_capability_that_old_releases_refuse_is_told()
    {
        _certs.Write("docker.io/hosts.toml", "[host.\"http://m.example\"]\n  capabilities = [\"pull\", \"referrers\"]\n");

        _certs.Plan(s_all).Warnings.ShouldNotBeEmpty();
        _certs.Plan(s_all).Warnings.ShouldAllBe(warning => warning.Contains("\"referrers\"", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("# peili: begin. Written by peili-agent; `peili-agent cleanup` takes it out again.\n", "")]
    [InlineData("# peili: end.\n", "")]
    [InlineData("# peili: end.", "# end")]
    public void Marks_that_were_damaged_are_no_loss(string mark, string replacement)
    {
        _certs.Write("docker.io/hosts.toml", CertsTrees.Mirror);
        _certs.Configure(s_all);
        var file = _certs.File("docker.io/hosts.toml");
        File.WriteAllText(file, File.ReadAllText(file).Replace(mark, replacement, StringComparison.Ordinal));

        var warning = _certs.Plan(s_all with { Hosts = [CertsDirectory.SecretEntry] }).Warnings.Single();
        var change = _certs.Cleanup().Single(change => change.Path == file);

        warning.ShouldContain("mark");
        change.Action.ShouldBe(HostsAction.TakenOut);
        change.Remark!.ShouldContain("mark");
        HostsDocument.Parse(file, File.ReadAllText(file)).HostsByPosition.ShouldBe(["https://mirror.example"]);
        _certs.Read("docker.io/hosts.toml").ShouldNotContain("peili: ");
    }

    [Fact]
    public void The_folder_that_containerd_looks_into_first_is_written()
    {
        Directory.CreateDirectory(_certs.File("registry.example_5000_"));

        _certs.Configure(s_all with { Registries = ["registry.example:5000"] });

        _certs.Snapshot().Keys.ShouldBe(["registry.example_5000_", "registry.example_5000_/hosts.toml"]);
    }

    [Fact]
    public void What_the_default_has_stays_behind_us_in_the_folder_of_a_registry()
    {
        _certs.Write("_default/hosts.toml", $"ca = \"ca.pem\"\n{CertsTrees.Mirror}");
        var before = _certs.Snapshot();

        _certs.Configure(s_all with { Registries = ["docker.io"] });
        var text = _certs.Read("docker.io/hosts.toml");
        text.Replace(MadeMark.Find(text)!.Line, "", StringComparison.Ordinal).ShouldBe(
            $"# peili: copied from {_certs.File("_default")}, which this folder hides.\n"
            + $"ca = [\"{_certs.File("_default/ca.pem")}\"]\n{OurTable}{CertsTrees.Mirror}");

        _certs.Write("_default/hosts.toml", "[host.\"https://new.example\"]\n");
        _certs.Configure(s_all with { Registries = ["docker.io"] }).Count.ShouldBe(1);
        _certs.Read("docker.io/hosts.toml").ShouldContain("https://new.example");
        _certs.Read("docker.io/hosts.toml").ShouldNotContain("mirror.example");

        _certs.Write("_default/hosts.toml", $"ca = \"ca.pem\"\n{CertsTrees.Mirror}");
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    [Fact]
    public void What_the_second_folder_of_config_path_has_is_copied_and_stays_so_if_config_path_loses_it()
    {
        var docker = Directory.CreateDirectory(Path.Combine(_certs.StatePath, "docker/certs.d")).FullName;
        Directory.CreateDirectory(Path.Combine(docker, "registry.corp:5000"));
        File.WriteAllText(Path.Combine(docker, "registry.corp:5000/ca.crt"), "authority");
        Directory.CreateDirectory(Path.Combine(docker, "quay.io"));
        File.WriteAllText(Path.Combine(docker, "quay.io/hosts.toml"), CertsTrees.Mirror);
        _certs.Write("quay.io/hosts.toml", "[host.\"https://first.example\"]\n");
        var before = _certs.Snapshot();

        _certs.Configure(s_all with { FurtherFolders = [$"{docker}/"] });
        _certs.Configure(s_all).ShouldBeEmpty();

        _certs.Read("registry.corp:5000/hosts.toml").ShouldContain($"server = \"https://registry.corp:5000\"\nca = [\"{docker}/registry.corp:5000/ca.crt\"]\n");
        _certs.Read("quay.io/hosts.toml").ShouldNotContain("mirror.example");
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
        File.ReadAllText(Path.Combine(docker, "quay.io/hosts.toml")).ShouldBe(CertsTrees.Mirror);
    }

    [Theory]
    [InlineData("_default and registries")]
    [InlineData("no newline at the end")]
    [InlineData("nothing")]
    [InlineData("an empty folder")]
    [InlineData("certificates without a hosts.toml, as docker has them")]
    public void Without_the_state_path_what_is_between_our_marks_goes(string tree)
    {
        CertsTrees.All[tree].Make(_certs);
        var before = _certs.Snapshot();
        _certs.Configure(s_all);
        Directory.Delete(_certs.StatePath, recursive: true);

        _certs.Cleanup().ShouldNotBeEmpty();

        _certs.Snapshot().Keys.ShouldBe(before.Keys);
        foreach (var file in before.Keys.Where(key => key.EndsWith("/hosts.toml", StringComparison.Ordinal)))
        {
            _certs.Read(file).ShouldNotContain("127.0.0.1:29950");
            _certs.Read(file).ShouldNotContain("peili");
        }

        _certs.Cleanup().ShouldBeEmpty();
    }

    /// <summary>A file of ours that stayed would hide the default for good.</summary>
    [Theory]
    [InlineData(true, "# checked by hand\n{0}")]
    [InlineData(false, "# checked by hand\n{0}\n# and here")]
    [InlineData(true, "{0}", "\r\n")]
    [InlineData(false, "{0}", "\r\n")]
    public void A_file_of_ours_goes_though_somebody_changed_comments_or_the_ends_of_lines(bool hasState, string edit, string lineEnd = "\n")
    {
        _certs.Write("_default/hosts.toml", CertsTrees.Mirror);
        Directory.CreateDirectory(_certs.File("empty.test"));
        var before = _certs.Snapshot();
        string[] made = ["docker.io", "empty.test"];
        _certs.Configure(null, made);
        foreach (var file in made.Select(folder => _certs.File($"{folder}/hosts.toml")))
        {
            File.WriteAllText(file, edit.Replace("{0}", File.ReadAllText(file), StringComparison.Ordinal).Replace("\n", lineEnd, StringComparison.Ordinal));
        }

        if (!hasState)
        {
            Directory.Delete(_certs.StatePath, recursive: true);
        }

        _certs.Cleanup();

        _certs.Snapshot().ShouldBe(before);
    }

    [Fact]
    public void A_default_of_ours_goes_though_its_line_ends_became_those_of_Windows()
    {
        _certs.Configure(s_all);
        File.WriteAllText(_certs.File("_default/hosts.toml"), _certs.Read("_default/hosts.toml").Replace("\n", "\r\n", StringComparison.Ordinal));

        _certs.Cleanup();

        _certs.Snapshot().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public void What_config_path_does_not_name_any_more_stays_copied_and_the_agent_goes(string release)
    {
        var docker = Directory.CreateDirectory(Path.Combine(_certs.StatePath, "docker/certs.d")).FullName;
        Directory.CreateDirectory(Path.Combine(docker, "registry.corp:5000"));
        File.WriteAllText(Path.Combine(docker, "registry.corp:5000/ca.crt"), TestCertificate.Pem);
        ReleaseNumber.TryParse(release, out var number).ShouldBeTrue();
        HostsInForce InForce(params string[] folders) => HostsInForce.Find(folders, "registry.corp:5000", number, path => HostsFolder.Read(HostRoot.Own, path));
        _certs.Configure(s_all with { FurtherFolders = [docker], Upstream = false });

        _certs.Open().Cleanup([_certs.Path]).Count.ShouldBe(2);
        _certs.Open().Cleanup([_certs.Path]).ShouldBeEmpty();

        _certs.Snapshot().Keys.ShouldBe(["registry.corp:5000", "registry.corp:5000/hosts.toml"]);
        var (kept, asked) = (InForce(_certs.Path), InForce(docker));
        kept.Ignored.ShouldBeNull();
        kept.Hosts.Single().Endpoint("registry.corp:5000").ShouldBe(asked.Hosts.Single().Endpoint("registry.corp:5000"));
        kept.Hosts.Single().Authorities.ShouldBe([$"{docker}/registry.corp:5000/ca.crt"]);
        _certs.Read("registry.corp:5000/hosts.toml").ShouldNotContain("# peili: ");
    }

    /// <summary>A containerd without root could not read what is root's alone.</summary>
    [Fact]
    [Tier(Tier.E2E)]
    public void Files_belong_to_whom_the_folder_belongs()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can give files away");
        _certs.Write("docker.io/hosts.toml", CertsTrees.Mirror);
        foreach (var (path, group) in new[] { (_certs.Path, 1000u), (_certs.File("docker.io"), 1000u), (_certs.File("docker.io/hosts.toml"), 1001u) })
        {
            NativeMethods.ChangeOwner(path, 1000, group).ShouldBe(0);
        }

        _certs.Configure(CertsDirectory.SecretEntry, "docker.io", "quay.io");

        OwnerOf("docker.io/hosts.toml").ShouldBe((1000u, 1001u));
        OwnerOf("quay.io").ShouldBe((1000u, 1000u));
        OwnerOf("quay.io/hosts.toml").ShouldBe((1000u, 1000u));
        _certs.Cleanup();
        OwnerOf("docker.io/hosts.toml").ShouldBe((1000u, 1001u));

        (uint Owner, uint Group) OwnerOf(string name) => FileStatus.TryRead(_certs.File(name), out var status) ? (status.Owner, status.Group) : default;
    }

    [Fact]
    public void A_link_that_leads_nowhere_is_no_file_and_stays_one()
    {
        Directory.CreateDirectory(_certs.File("docker.io"));
        File.CreateSymbolicLink(_certs.File("docker.io/hosts.toml"), "../nowhere/hosts.toml");
        Directory.CreateDirectory(_certs.File("quay.io"));
        File.CreateSymbolicLink(_certs.File("quay.io/hosts.toml"), "other.toml");
        File.CreateSymbolicLink(_certs.File("ghcr.io"), "nowhere");
        var before = _certs.Snapshot();

        _certs.Plan(s_all with { Registries = ["docker.io", "quay.io", "ghcr.io"] }).Skipped.Count.ShouldBe(2);
        _certs.Configure(s_all with { Registries = ["docker.io", "quay.io", "ghcr.io"] }).Count.ShouldBe(1);

        _certs.Read("quay.io/other.toml").ShouldContain(CertsDirectory.Entry.Url);
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    [Fact]
    public void A_link_stays_one()
    {
        _certs.Write("shared/hosts.toml", CertsTrees.Mirror);
        Directory.CreateDirectory(_certs.File("docker.io"));
        File.CreateSymbolicLink(_certs.File("docker.io/hosts.toml"), "../shared/hosts.toml");
        var before = _certs.Snapshot();

        _certs.Configure(s_all with { Registries = ["docker.io"] });

        new FileInfo(_certs.File("docker.io/hosts.toml")).LinkTarget.ShouldBe("../shared/hosts.toml");
        _certs.Read("shared/hosts.toml").ShouldContain(OurTable);
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    [Fact]
    public void Folders_that_were_made_go_again()
    {
        Directory.Delete(_certs.Path);
        var certs = new HostsDirectory(Path.Combine(_certs.Path, "a/b"), _certs.StatePath);

        certs.Configure(s_all);
        File.Exists(Path.Combine(_certs.Path, "a/b/_default/hosts.toml")).ShouldBeTrue();
        certs.Cleanup();

        Directory.Exists(_certs.Path).ShouldBeFalse();
    }

    [Fact]
    public void A_folder_that_we_made_and_somebody_emptied_does_not_stay_to_hide_the_default()
    {
        _certs.Configure(s_all with { Registries = ["docker.io"] });
        File.Delete(_certs.File("docker.io/hosts.toml"));

        _certs.Cleanup();

        _certs.Snapshot().ShouldBeEmpty();
    }
}
