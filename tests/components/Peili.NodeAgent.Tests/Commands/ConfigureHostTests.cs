using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Commands;

/// <summary>The real program's <c>configure</c> and <c>cleanup</c> on a host of its own, <c>--host-root</c>.</summary>
[Tier(Tier.E2E)]
public sealed class ConfigureHostTests : IDisposable
{
    private const string K0sHosts = "/etc/k0s/containerd.d/certs.d";
    private const string DropIn = "/etc/k0s/containerd.d/cri-registry.toml";
    private const string Mirror = "http://10.0.0.10:5000";

    private static readonly string[] s_airGap = ["--flavor", "k0s", "--no-agent", "--mirror", Mirror, "--registry", "registry.k8s.io", "--registry", "quay.io"];

    private readonly TestDirectory _host = new();

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("1.7.29", "version = 2", "io.containerd.grpc.v1.cri")]
    [InlineData("2.3", "version = 3", "io.containerd.cri.v1.images")]
    public async Task K0s_is_ready_for_the_local_registry_before_it_starts(string containerd, string version, string plugin)
    {
        var before = Snapshot();

        var (status, output, errors) = await RunAsync("configure", [.. s_airGap, "--containerd-version", containerd]);

        (status, errors).ShouldBe((0, ""));
        output.ShouldBe($"wrote {K0sHosts}/registry.k8s.io/hosts.toml\nwrote {K0sHosts}/quay.io/hosts.toml\nwrote {DropIn}\n");
        Read($"{K0sHosts}/quay.io/hosts.toml").ShouldBe(
            $"""
             server = "https://quay.io"
             # peili: begin. Written by peili-agent; `peili-agent cleanup` takes it out again.
             # peili: new file dd6bbd41.
             [host."{Mirror}"]
               capabilities = ["pull", "resolve"]
               dial_timeout = "3s"
             # peili: end.

             """);
        Read(DropIn).ShouldBe(
            $"""
             # Written by peili-agent; `peili-agent cleanup` takes it away again.
             {version}

             [plugins."{plugin}".registry]
               config_path = "{K0sHosts}"

             """);
        (await RunAsync("configure", [.. s_airGap, "--containerd-version", containerd])).ShouldBe((0, "nothing to change\n", ""));

        (await RunAsync("cleanup")).Status.ShouldBe(0);
        Snapshot().ShouldBe(before);
    }

    [Theory]
    [InlineData("/etc/k0s/containerd.toml", "# k0s_managed=true\nversion = 2\n", "version = 2")]
    [InlineData("/etc/k0s/containerd.toml", "# k0s_managed=true\nversion = 3\n", "version = 3")]
    [InlineData("/usr/local/bin/k0s", "\0ELF such as v1.21.0+k0s.0\0 Version=v1.35.1+k0s.0\0", "version = 2")]
    [InlineData("/usr/local/bin/k0s", "\0ELF such as v1.21.0+k0s.0\0 Version=v1.36.0+k0s.1\0", "version = 3")]
    public async Task The_form_of_the_drop_in_is_found_in_what_k0s_left(string file, string text, string version)
    {
        Write(file, text);

        (await RunAsync("configure", s_airGap)).Status.ShouldBe(0);

        Read(DropIn).ShouldContain(version);
    }

    [Theory]
    [InlineData(false, "version = 3")]
    [InlineData(true, "version = 2")]
    public async Task A_program_that_was_exchanged_counts_from_its_start_on(bool runs, string version)
    {
        Write("/etc/k0s/containerd.toml", "# k0s_managed=true\nversion = 2\n");
        Write("/usr/local/bin/k0s", "v1.36.2+k0s.0");
        if (runs)
        {
            Write("/run/k0s/containerd.sock", "");
        }

        (await RunAsync("configure", s_airGap)).Status.ShouldBe(0);

        Read(DropIn).ShouldContain(version);
    }

    [Fact]
    public async Task Without_anything_of_k0s_the_version_is_asked_for_and_nothing_is_written()
    {
        var (status, _, errors) = await RunAsync("configure", s_airGap);

        status.ShouldBe(64);
        errors.ShouldContain("--containerd-version");
        Snapshot().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/etc/k0s/containerd.d/own.toml", "version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\nconfig_path = \"/srv/certs.d\"\n")]
    [InlineData("/etc/k0s/containerd.d/cri-registry.toml", "version = 3\n[plugins.\"io.containerd.cri.v1.images\".registry]\nconfig_path = \"/srv/certs.d\"\n")]
    [InlineData("/etc/k0s/containerd.toml", "version = 3\nplugins.\"io.containerd.cri.v1.images\".registry.config_path = '/srv/certs.d:/etc/docker/certs.d'\n")]
    public async Task A_config_path_that_is_there_is_honoured(string file, string text)
    {
        Write(file, text);
        var before = Snapshot();

        var link = text.Contains(':', StringComparison.Ordinal) ? "wrote /srv/certs.d:/etc/docker/certs.d (a link to /srv/certs.d)\n" : "";
        (await RunAsync("configure", s_airGap)).Output
            .ShouldBe($"wrote /srv/certs.d/registry.k8s.io/hosts.toml\nwrote /srv/certs.d/quay.io/hosts.toml\n{link}");

        Read(file).ShouldBe(text);
        (await RunAsync("cleanup")).Status.ShouldBe(0);
        Snapshot().ShouldBe(before);
    }

    [Fact]
    public async Task A_drop_in_of_that_name_with_other_settings_keeps_them_and_comes_back()
    {
        const string Text = "version = 3 # mine\n[plugins.\"io.containerd.cri.v1.images\"]\n  max_concurrent_downloads = 5\n";
        Write(DropIn, Text);
        var before = Snapshot();

        (await RunAsync("configure", [.. s_airGap, "--containerd-version", "2.3"])).Status.ShouldBe(0);

        Read(DropIn).ShouldStartWith(Text);
        Read(DropIn).ShouldContain($"config_path = \"{K0sHosts}\"");
        (await RunAsync("cleanup")).Status.ShouldBe(0);
        Snapshot().ShouldBe(before);
    }

    [Fact]
    public async Task A_drop_in_edited_meanwhile_loses_our_folder_alone()
    {
        (await RunAsync("configure", [.. s_airGap, "--containerd-version", "2.3"])).Status.ShouldBe(0);
        Write(DropIn, Read(DropIn) + "\n[plugins.\"io.containerd.cri.v1.runtime\"]\n  device_ownership_from_security_context = true\n");

        (await RunAsync("cleanup")).Output.ShouldStartWith($"removed Peili's hosts from {DropIn}\n");

        Read(DropIn).ShouldNotContain("config_path");
        Read(DropIn).ShouldContain("device_ownership_from_security_context = true");
    }

    [Theory]
    [InlineData("/etc/k0s/containerd.d/own.toml", "version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry.mirrors.\"docker.io\"]\nendpoint = []\n", ":2:47: registry.mirrors")]
    [InlineData("/etc/k0s/containerd.d/own.toml", "version =\n", ":1:10: ")]
    [InlineData("/etc/k0s/containerd.toml", "version = 3\n", "imports nothing of /etc/k0s/containerd.d")]
    [InlineData("/etc/k0s/containerd.d/cri-registry.toml", "version = 2\n", ":1:11: is of version 2")]
    public async Task What_cannot_be_used_is_named_with_its_place_and_nothing_is_written(string file, string text, string named)
    {
        Write(file, text);
        var before = Snapshot();

        var (status, _, errors) = await RunAsync("configure", [.. s_airGap, "--containerd-version", "2.3"]);

        status.ShouldBe(1);
        errors.ShouldContain(file);
        errors.ShouldContain(named);
        Snapshot().ShouldBe(before);
    }

    [Fact]
    public async Task A_dry_run_prints_what_patch_would_make_and_writes_nothing()
    {
        Write($"{K0sHosts}/quay.io/hosts.toml", "# mine\nserver = \"https://quay.io\"\n\n[host.\"https://other.example\"]\n  capabilities = [\"pull\"]");
        Write("/etc/k0s/containerd.toml", "# k0s_managed=true\nversion = 3\n");
        var before = Snapshot();
        string[] options = ["--flavor", "k0s", "--registry-auth", "none", "--mirror", Mirror, "--registry", "registry.k8s.io", "--registry", "quay.io"];

        var (status, diff, errors) = await RunAsync("configure", [.. options, "--dry-run"]);

        (status, errors).ShouldBe((0, ""));
        Snapshot().ShouldBe(before);
        (await RunAsync("configure", options)).Status.ShouldBe(0);
        var after = Snapshot();
        (await RunAsync("cleanup")).Status.ShouldBe(0);
        await Patch.ApplyAsync(_host.Path, diff, "--strip=1");
        Snapshot().ShouldBe(after);
    }

    [Fact]
    public async Task A_dry_run_shows_no_secret()
    {
        Write("/etc/agent.yaml", "mirror:\n- url: http://m\n  headers: {authorization: \"Basic \\\"aGlkZGVu\"}\n");
        string[] options = ["--hosts-dir", "/certs.d", "--config", _host.PathOf("etc/agent.yaml")];

        var first = await RunAsync("configure", [.. options, "--dry-run"]);
        File.Exists(_host.PathOf("var/lib/peili/registry.secret")).ShouldBeFalse();
        File.Exists(_host.PathOf("var/lib/peili/registry.pem")).ShouldBeFalse();
        await RunAsync("configure", options);
        var secret = Read("/var/lib/peili/registry.secret").Trim();
        Write("/certs.d/quay.io/hosts.toml", "[host]\n");
        var second = await RunAsync("configure", [.. options, "--replace-existing", "--dry-run", "--registry-address", "127.0.0.1:7"]);

        first.Output.ShouldContain("X-Peili-Node = \"***\"");
        first.Output.ShouldContain("authorization = \"***\"");
        second.Output.ShouldContain("-[host.\"https://127.0.0.1:29950\"]");
        foreach (var output in new[] { first.Output, second.Output })
        {
            output.ShouldNotContain("aGlkZGVu");
            output.ShouldNotContain(secret);
        }
    }

    [Theory]
    [InlineData("/var/lib/rancher/k3s/agent/etc/containerd/config.toml", "k3s", "/var/lib/rancher/k3s/agent/etc/containerd/certs.d")]
    [InlineData("/var/lib/kubelet/kubeadm-flags.env", "kubeadm", "/etc/containerd/certs.d")]
    public async Task The_flavor_is_seen_by_the_hosts_files(string file, string flavor, string folder)
    {
        Write(file, "");

        (await RunAsync("configure")).Output.ShouldBe($"flavor {flavor}, by this host's files\nwrote {folder}/_default/hosts.toml\n");
    }

    [Fact]
    public async Task Where_the_platform_owns_the_hosts_files_its_own_way_is_told()
    {
        Write("/etc/os-release", "ID=talos\n");

        var (status, _, errors) = await RunAsync("configure");
        var forced = await RunAsync("configure", "--flavor", "talos", "--hosts-dir", "/etc/cri/conf.d/hosts");

        status.ShouldBe(1);
        errors.ShouldContain("endpoints: [\"http://127.0.0.1:29950\"]");
        forced.Status.ShouldBe(0);
        forced.Errors.ShouldContain("endpoints: [\"http://127.0.0.1:29950\"]");
        forced.Output.ShouldBe("wrote /etc/cri/conf.d/hosts/_default/hosts.toml\n");
    }

    [Fact]
    public async Task A_certificate_that_is_not_below_the_root_is_named()
    {
        Write("/etc/agent.yaml", "mirror:\n- url: https://m\n  ca: /etc/ca.pem\n");
        string[] options = ["--hosts-dir", "/certs.d", "--no-agent", "--config", _host.PathOf("etc/agent.yaml")];

        var (status, _, errors) = await RunAsync("configure", options);
        status.ShouldBe(64);
        errors.ShouldContain("/etc/ca.pem");

        Write("/etc/ca.pem", "");
        (await RunAsync("configure", options)).Status.ShouldBe(0);
        Read("/certs.d/_default/hosts.toml").ShouldContain("  ca = [\"/etc/ca.pem\"]\n");
    }

    [Fact]
    public async Task A_CA_given_as_text_becomes_a_file_that_hosts_toml_names_and_that_goes_with_it()
    {
        using var authority = new CertificateAuthority();
        var file = AuthorityFile(authority);
        var options = WithAuthority(authority);
        var before = Snapshot();

        (await RunAsync("configure", options)).ShouldBe((0, $"wrote {file}\nwrote /certs.d/_default/hosts.toml\n", ""));

        Read("/certs.d/_default/hosts.toml").ShouldContain($"  ca = [\"{file}\"]\n");
        Read(file).ShouldBe(authority.Pem);
        File.GetUnixFileMode(_host.PathOf(file[1..])).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        (await RunAsync("configure", options)).Output.ShouldBe("nothing to change\n");
        Write(file, "spoilt");
        (await RunAsync("configure", options)).Output.ShouldBe($"wrote {file}\n");
        Read(file).ShouldBe(authority.Pem);

        (await RunAsync("cleanup")).ShouldBe((0, $"removed /certs.d/_default/hosts.toml\nremoved {file}\n", ""));
        Snapshot().ShouldBe(before);
        Directory.Exists(_host.PathOf("var/lib/peili/mirrors")).ShouldBeFalse();
    }

    [Fact]
    public async Task Of_the_files_beside_a_CAs_only_ours_are_removed_those_of_earlier_CAs_too()
    {
        using var first = new CertificateAuthority();
        using var second = new CertificateAuthority();
        await RunAsync("configure", WithAuthority(first));
        await RunAsync("configure", WithAuthority(second));
        Read("/certs.d/_default/hosts.toml").ShouldContain(AuthorityFile(second));
        Write("/var/lib/peili/mirrors/theirs.pem", "");
        Write("/var/lib/peili/mirrors/.peili-leftover", "");

        (await RunAsync("cleanup")).Status.ShouldBe(0);

        Directory.GetFiles(_host.PathOf("var/lib/peili/mirrors")).ShouldBe([_host.PathOf("var/lib/peili/mirrors/theirs.pem")]);
    }

    [Fact]
    public async Task A_CA_stays_while_a_file_that_names_it_cannot_be_put_back()
    {
        using var authority = new CertificateAuthority();
        await RunAsync("configure", WithAuthority(authority));
        const string Hosts = "/certs.d/_default/hosts.toml";
        var written = Read(Hosts);
        Write(Hosts, written.Replace("# peili: end.", "", StringComparison.Ordinal) + "[broken\n");

        (await RunAsync("cleanup")).Status.ShouldBe(1);
        Read(AuthorityFile(authority)).ShouldBe(authority.Pem);

        Write(Hosts, written);
        (await RunAsync("cleanup")).Status.ShouldBe(0);
        File.Exists(_host.PathOf(AuthorityFile(authority)[1..])).ShouldBeFalse();
    }

    [Fact]
    public async Task A_dry_run_shows_a_CAs_file_and_writes_none()
    {
        using var authority = new CertificateAuthority();
        var options = WithAuthority(authority);

        var (status, diff, errors) = await RunAsync("configure", [.. options, "--dry-run"]);

        (status, errors).ShouldBe((0, ""));
        Directory.Exists(_host.PathOf("var")).ShouldBeFalse();
        await Patch.ApplyAsync(_host.Path, diff, "--strip=1");
        Read(AuthorityFile(authority)).ShouldBe(authority.Pem);
        Read("/certs.d/_default/hosts.toml").ShouldContain(AuthorityFile(authority));
    }

    [Fact]
    public async Task A_registries_yaml_becomes_what_k3s_writes_with_the_agent_first()
    {
        Write("/ca.pem", "");
        Write(
            "/etc/rancher/k3s/registries.yaml",
            """
            mirrors:
              docker.io:
                endpoint: [https://mirror.example/prefix, "10.0.0.10:5000"]
              "*":
                endpoint: [http://10.0.0.10:5000]
            configs:
              mirror.example:
                tls: {ca_file: /ca.pem}
            """);

        (await RunAsync("configure", "--hosts-dir", "/certs.d", "--registries-yaml", "/etc/rancher/k3s/registries.yaml", "--registry-auth", "none")).Status.ShouldBe(0);

        const string Begin = "# peili: begin. Written by peili-agent; `peili-agent cleanup` takes it out again.\n";
        const string Agent = "[host.\"http://127.0.0.1:29950\"]\n  capabilities = [\"pull\", \"resolve\"]\n  dial_timeout = \"1s\"\n";
        Read("/certs.d/docker.io/hosts.toml").ShouldBe(
            "server = \"https://registry-1.docker.io/v2\"\ncapabilities = [\"pull\", \"resolve\", \"push\"]\n" + Begin + "# peili: new file 612def72.\n" + Agent
            + "[host.\"https://mirror.example/prefix\"]\n  capabilities = [\"pull\", \"resolve\"]\n  override_path = true\n  ca = [\"/ca.pem\"]\n"
            + "[host.\"https://10.0.0.10:5000/v2\"]\n  capabilities = [\"pull\", \"resolve\"]\n# peili: end.\n");
        Read("/certs.d/_default/hosts.toml").ShouldBe(
            "server = \"\"\n" + Begin + "# peili: new file b8ea5428.\n" + Agent
            + "[host.\"http://10.0.0.10:5000/v2\"]\n  capabilities = [\"pull\", \"resolve\"]\n# peili: end.\n");
        Read("/certs.d/mirror.example/hosts.toml").ShouldBe(
            "server = \"https://mirror.example/v2\"\ncapabilities = [\"pull\", \"resolve\", \"push\"]\nca = [\"/ca.pem\"]\n" + Begin + "# peili: new file fb1e3286.\n" + Agent + "# peili: end.\n");
    }

    [Fact]
    public async Task A_certificate_that_registries_yaml_names_in_vain_is_left_out_and_told()
    {
        Write("/ca.pem", "");
        Write(
            "/registries.yaml",
            """
            mirrors:
              docker.io:
                endpoint: [https://mirror.example, https://other.example]
            configs:
              old.example:
                tls: {ca_file: /missing.pem}
              mirror.example:
                tls: {ca_file: /ca.pem, cert_file: /missing.cert, key_file: /missing.key}
            """);

        var (status, output, errors) = await RunAsync("configure", "--hosts-dir", "/certs.d", "--registries-yaml", "/registries.yaml", "--no-agent");

        status.ShouldBe(1);
        output.ShouldBe("wrote /certs.d/docker.io/hosts.toml\nwrote /certs.d/mirror.example/hosts.toml\n", customMessage: errors);
        errors.ShouldContain("/missing.pem of old.example does not exist");
        Read("/certs.d/docker.io/hosts.toml").ShouldContain("[host.\"https://mirror.example/v2\"]\n  capabilities = [\"pull\", \"resolve\"]\n  ca = [\"/ca.pem\"]\n[host.\"https://other.example/v2\"]\n");
    }

    /// <summary>k3s deletes the files of registries that are not in registries.yaml any more, and knows them by their first line.</summary>
    [Theory]
    [InlineData("--no-upstream")]
    [InlineData("--replace-existing")]
    [InlineData("--registry-auth=none")]
    public async Task A_file_that_k3s_generated_still_begins_as_one(string option)
    {
        const string Header = "# File generated by k3s. DO NOT EDIT.\n";
        Write("/certs.d/docker.io/hosts.toml", $"{Header}\nserver = \"https://registry-1.docker.io/v2\"\ncapabilities = [\"pull\", \"resolve\", \"push\"]\n\n[host.\"https://mirror.example/v2\"]\n  capabilities = [\"pull\", \"resolve\"]\n");

        (await RunAsync("configure", "--hosts-dir", "/certs.d", option)).Status.ShouldBe(0);

        Read("/certs.d/docker.io/hosts.toml").ShouldStartWith(Header);
        Directory.Delete(_host.PathOf("certs.d/docker.io"), recursive: true);
        (await RunAsync("cleanup")).Status.ShouldBe(0);
        Directory.Exists(_host.PathOf("certs.d/docker.io")).ShouldBeFalse();
    }

    [Fact]
    public async Task A_node_that_was_given_back_gets_the_registry_of_its_site_and_keeps_it_in_a_cleanup_that_is_told_to()
    {
        Write("/var/lib/peili/released", "");

        (await RunAsync("configure", "--hosts-dir", "/certs.d", "--no-agent", "--mirror", "https://site.test")).Status.ShouldBe(0);
        (await RunAsync("cleanup", "--keep-configured")).Status.ShouldBe(0);

        File.ReadAllText(_host.PathOf("certs.d/_default/hosts.toml")).ShouldContain("https://site.test");
    }

    [Fact]
    public async Task A_node_that_was_given_back_is_left_alone()
    {
        Write("/var/lib/peili/released", "");
        var before = Snapshot();

        (await RunAsync("configure", "--hosts-dir", "/certs.d")).Status.ShouldBe(0);

        Snapshot().ShouldBe(before);
    }

    /// <summary>containerd takes the first folder that exists, so that our <c>_default</c> would hide what the second folder has.</summary>
    [Theory]
    [InlineData("/etc/containerd/custom.toml", "version = 2", "io.containerd.grpc.v1.cri", "/etc/containerd/certs.d:/etc/docker/certs.d")]
    [InlineData("/etc/containerd/config.toml", "version = 2", "io.containerd.grpc.v1.cri", "//etc/containerd/certs.d/:/etc/docker//certs.d/")]
    [InlineData("/etc/containerd/config.toml", "version = 2", "io.containerd.grpc.v1.cri", "/srv/registries:/etc/docker/certs.d")]
    [InlineData("/etc/containerd/config.toml", "version = 3\n[plugins.\"io.containerd.cri.v1.images\"]\nuse_local_image_pull = true", "io.containerd.cri.v1.images", null)]
    public async Task The_second_folder_of_config_path_is_found_and_what_comes_there_later_is_told(string configuration, string version, string plugin, string? folders)
    {
        Write(configuration, folders is null ? version : $"{version}\n[plugins.\"{plugin}\".registry]\nconfig_path = \"{folders}\"\n");
        Write("/etc/systemd/system/containerd.service", $"[Service]\nExecStart=/usr/bin/containerd --config {configuration}\n");
        Write("/etc/docker/certs.d/reg.test:5000/ca.crt", "-----BEGIN CERTIFICATE-----\n");
        Directory.CreateDirectory(_host.PathOf("srv/registries"));
        File.CreateSymbolicLink(_host.PathOf("etc/containerd/certs.d"), "../../srv/registries");
        var before = Snapshot();

        (await RunAsync("configure", "--hosts-dir", "/etc/containerd/certs.d")).Status.ShouldBe(0);

        Read("/srv/registries/reg.test:5000/hosts.toml").ShouldContain("ca = [\"/etc/docker/certs.d/reg.test:5000/ca.crt\"]\n");
        (await CheckAsync()).ShouldNotContain("were added after");
        Write("/etc/docker/certs.d/late.test/ca.crt", "-----BEGIN CERTIFICATE-----\n");
        (await CheckAsync()).ShouldContain("certificates for late.test were added after");
        (await RunAsync("configure", "--hosts-dir", "/etc/containerd/certs.d")).Status.ShouldBe(0);
        (await CheckAsync()).ShouldNotContain("were added after");

        (await RunAsync("cleanup")).Status.ShouldBe(0);
        File.Delete(_host.PathOf("etc/docker/certs.d/late.test/ca.crt"));
        Directory.Delete(_host.PathOf("etc/docker/certs.d/late.test"));
        Snapshot().ShouldBe(before);

        async Task<string> CheckAsync() => (await RunAsync("check", "--output", "wide", "--flavor", "kubeadm", "--containerd-version", folders is null ? "2.3.3" : "1.7.24", "--hosts-dir", "/etc/containerd/certs.d")).Output;
    }

    [Fact]
    public async Task A_certificate_with_a_new_name_is_told_until_configure_runs_again()
    {
        Write("/etc/containerd/config.toml", "version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\nconfig_path = \"/etc/containerd/certs.d\"\n");
        Write("/etc/containerd/certs.d/reg.test/ca-2025.crt", "-----BEGIN CERTIFICATE-----\n");
        string[] check = ["--output", "wide", "--flavor", "kubeadm", "--containerd-version", "1.7.24"];
        await RunAsync("configure", "--hosts-dir", "/etc/containerd/certs.d");

        File.Move(_host.PathOf("etc/containerd/certs.d/reg.test/ca-2025.crt"), _host.PathOf("etc/containerd/certs.d/reg.test/ca-2026.crt"));

        var output = (await RunAsync("check", check)).Output;
        output.ShouldContain("/etc/containerd/certs.d/reg.test/ca-2025.crt does not exist");
        output.ShouldContain("`peili-agent configure` again");
        await RunAsync("configure", "--hosts-dir", "/etc/containerd/certs.d");
        Read("/etc/containerd/certs.d/reg.test/hosts.toml").ShouldContain("ca = [\"ca-2026.crt\"]");
        (await RunAsync("check", check)).Output.ShouldNotContain("ca-2025");
    }

    /// <summary>The links' targets exist in this process' own root too, as in a container that has a /srv of its own.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Links_are_the_hosts_own(bool isInOwnRootToo)
    {
        const string Mirrored = "[host.\"http://mirror.test:5000\"]\n";
        using var own = new TestDirectory();
        Write($"{own.Path}/shared.toml", Mirrored);
        Write($"{own.Path}/quay.io/hosts.toml", Mirrored);
        Directory.CreateDirectory(_host.PathOf("certs.d/docker.io"));
        File.CreateSymbolicLink(_host.PathOf("certs.d/docker.io/hosts.toml"), $"{own.Path}/shared.toml");
        File.CreateSymbolicLink(_host.PathOf("certs.d/quay.io"), $"{own.Path}/quay.io");
        if (isInOwnRootToo)
        {
            await File.WriteAllTextAsync(own.PathOf("shared.toml"), "# ours\n", TestContext.Current.CancellationToken);
            Directory.CreateDirectory(own.PathOf("quay.io"));
        }

        (await RunAsync("configure", "--hosts-dir", "/certs.d")).Status.ShouldBe(0);

        Read($"{own.Path}/shared.toml").ShouldContain("127.0.0.1:29950");
        Read($"{own.Path}/quay.io/hosts.toml").ShouldContain("127.0.0.1:29950");
        (await RunAsync("cleanup", "--hosts-dir", "/certs.d")).Status.ShouldBe(0);
        Read($"{own.Path}/shared.toml").ShouldBe(Mirrored);
        Read($"{own.Path}/quay.io/hosts.toml").ShouldBe(Mirrored);
        Directory.GetFiles(own.Path, "*", SearchOption.AllDirectories).ShouldBe(isInOwnRootToo ? [own.PathOf("shared.toml")] : []);
        (isInOwnRootToo ? await File.ReadAllTextAsync(own.PathOf("shared.toml"), TestContext.Current.CancellationToken) : "# ours\n").ShouldBe("# ours\n");
    }

    [Fact]
    public async Task Another_folder_is_refused_while_backups_of_one_are_kept()
    {
        await RunAsync("configure", "--hosts-dir", "/certs.d");

        var (status, _, errors) = await RunAsync("configure", "--hosts-dir", "/other.d");

        status.ShouldBe(1);
        errors.ShouldContain("cleanup --hosts-dir /certs.d");
    }

    private static string AuthorityFile(CertificateAuthority authority) =>
        $"/var/lib/peili/mirrors/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(authority.Pem)))[..16]}.pem";

    private string[] WithAuthority(CertificateAuthority authority)
    {
        Write("/etc/agent.yaml", new JsonObject { ["mirror"] = new JsonArray(new JsonObject { ["url"] = "https://m", ["ca-pem"] = authority.Pem }) }.ToJsonString());
        return ["--hosts-dir", "/certs.d", "--no-agent", "--config", _host.PathOf("etc/agent.yaml")];
    }

    private Task<(int Status, string Output, string Errors)> RunAsync(string command, params string[] options) =>
        AgentExecutable.RunAsync([command, "--host-root", _host.Path, .. options]);

    private string Read(string path) => File.ReadAllText(_host.PathOf(path[1..]));

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_host.PathOf(path[1..]))!);
        File.WriteAllText(_host.PathOf(path[1..]), text);
    }

    /// <summary>Every file with its text, every folder; without the agent's own.</summary>
    private SortedDictionary<string, string> Snapshot()
    {
        var entries = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var entry in new DirectoryInfo(_host.Path).EnumerateFileSystemInfos("*", SearchOption.AllDirectories))
        {
            var path = Path.GetRelativePath(_host.Path, entry.FullName);
            if (path != "var" && !path.StartsWith("var/lib", StringComparison.Ordinal))
            {
                entries.Add(path, entry is DirectoryInfo ? "folder" : File.ReadAllText(entry.FullName));
            }
        }

        return entries;
    }
}
