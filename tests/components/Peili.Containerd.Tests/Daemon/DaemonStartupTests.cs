using Peili.Containerd.Daemon;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests.Daemon;

/// <summary>How a containerd was started, as its process and its unit files show it.</summary>
[Tier(Tier.E2E)]
public sealed class DaemonStartupTests : IDisposable
{
    private const string Socket = "/run/containerd/containerd.sock";

    private readonly DirectoryInfo _host = Directory.CreateTempSubdirectory("peili-startup-");

    public void Dispose() => _host.Delete(recursive: true);

    [Theory]
    [InlineData("1.6")]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public async Task A_running_containerd_shows_its_configuration_file_and_environment(string release)
    {
        await using var containerd = await ContainerdProcess.StartAsync(release: release);

        var startup = DaemonStartup.Find(HostRoot.Own, containerd.Socket).ShouldNotBeNull();

        startup.ConfigFile.ShouldBe(Path.Combine(Path.GetDirectoryName(containerd.Socket)!, "config.toml"));
        startup.Environment.ShouldNotBeNull()["PATH"].ShouldStartWith(Environment.GetEnvironmentVariable("PATH")!);
    }

    [Theory]
    [InlineData("containerd ")]
    [InlineData("containerd -c /data/agent/etc/containerd/config.toml --root /data/agent/containerd")]
    public void Containerd_with_a_process_title_has_no_known_configuration_and_the_environment_of_its_unit(string title)
    {
        // The title, then zeros over the arguments and the environment, as k3s leaves them.
        Write("/proc/812/cmdline", title + new string('\0', 200));
        Write("/proc/812/environ", new string('\0', 300));
        Write("/proc/812/cgroup", "0::/system.slice/k3s-agent.service\n");
        Write("/etc/systemd/system/k3s-agent.service", "[Service]\nEnvironment=HTTPS_PROXY=http://proxy:3128\nExecStart=/bin/k3s agent\n");

        var startup = DaemonStartup.Find(new HostRoot(_host.FullName), "/run/k3s/containerd/containerd.sock").ShouldNotBeNull();

        startup.ConfigFile.ShouldBeNull();
        startup.IsEnvironmentWhole.ShouldBeFalse();
        startup.Proxies.Https.ShouldNotBeNull().Host.ShouldBe("proxy");
    }

    [Fact]
    public async Task It_is_found_by_name_where_the_host_has_other_process_numbers()
    {
        await using var containerd = await ContainerdProcess.StartAsync();

        // The whole host, mounted elsewhere. The socket's address stands in the configuration file alone.
        var process = HostProcess.FindByName(new HostRoot("/proc/self/root"), containerd.Socket).ShouldNotBeNull();

        process.ConfigFile.ShouldBe(Path.Combine(Path.GetDirectoryName(containerd.Socket)!, "config.toml"));
    }

    /// <summary>The host lacks the configuration of Docker's containerd in a pod, which thus seems to use the default socket.</summary>
    [Theory]
    [InlineData(700, 900)]
    [InlineData(900, 700)]
    public void A_containerd_in_a_container_is_not_taken_for_that_of_the_host(int nested, int own)
    {
        Write($"/proc/{nested}/cmdline", "containerd\0--config\0/var/run/docker/containerd/containerd.toml\0");
        Write($"/proc/{nested}/status", $"Name:\tcontainerd\nNSpid:\t{nested}\t31\n");
        DaemonStartup.Find(new HostRoot(_host.FullName), Socket).ShouldBeNull();

        Write($"/proc/{own}/cmdline", "/usr/bin/containerd\0");
        Write($"/proc/{own}/status", $"Name:\tcontainerd\nNSpid:\t{own}\n");
        DaemonStartup.Find(new HostRoot(_host.FullName), Socket).ShouldNotBeNull().ConfigFile.ShouldBe("/etc/containerd/config.toml");
    }

    [Theory]
    [InlineData("/usr/bin/containerd", "/etc/containerd/config.toml")]
    [InlineData("/usr/bin/containerd --config /etc/c.toml", "/etc/c.toml")]
    [InlineData("-/usr/bin/containerd -config=\"/etc/my c.toml\" --log-level debug", "/etc/my c.toml")]
    [InlineData("/opt/containerd -l debug -c c.toml", "/c.toml")]
    [InlineData("/usr/bin/containerd --config /one config dump --config /two", "/one")]
    [InlineData("/usr/bin/env PATH=${BIN}:${PATH} ${BIN}/containerd --config ${FOLDER}/c.toml", "/opt/conf/c.toml")]
    [InlineData("/usr/bin/containerd $OPTIONS -l debug", "/a b.toml")]
    [InlineData("/opt/containerd-2.1 $NONE", "/etc/containerd/config.toml")]
    public void A_unit_names_the_configuration_file(string command, string expected)
    {
        Write("/etc/systemd/system/containerd.service", $"[Unit]\nExecStart=/bin/false\n[Service]\nExecStart={command}\nEnvironment=BIN=/opt/bin FOLDER=/opt/conf \"OPTIONS=--config '/a b.toml'\"\n");

        DaemonStartup.Find(new HostRoot(_host.FullName), Socket, "other.service", "containerd.service").ShouldNotBeNull().ConfigFile.ShouldBe(expected);
    }

    [Theory]
    [InlineData("containerd.service", "/bin/sh -c 'exec containerd --config /etc/c.toml'", true)]
    [InlineData("containerd.service", "/opt/start.sh", true)]
    [InlineData("containerd.service", "/bin/sh -c 'exec containerd --config /etc/containerd/config.toml'", false)]
    [InlineData("containerd.service", "/bin/sh -c 'ulimit -n 1048576; exec containerd'", false)]
    [InlineData("containerd.service", "/usr/bin/containerd", false)]
    [InlineData("k3s.service", "/usr/local/bin/k3s server", false)]
    public void A_unit_that_starts_containerd_by_another_program_does_not_show_the_file(string unit, string command, bool isWrapped)
    {
        Write($"/etc/systemd/system/{unit}", $"[Service]\nExecStart={command}\n");

        DaemonStartup.Find(new HostRoot(_host.FullName), Socket, unit).ShouldNotBeNull().IsWrapped.ShouldBe(isWrapped);
    }

    /// <summary>k3s, RKE2 and k0s start containerd themselves, and give it variables of theirs that are meant for it.</summary>
    [Fact]
    public void A_unit_that_starts_containerd_as_a_part_shows_its_environment()
    {
        Write("/etc/systemd/system/k3s.service", "[Service]\nEnvironmentFile=-/etc/systemd/system/k3s.service.env\nExecStart=/usr/local/bin/k3s \\\n    server \\\n\n");
        Write("/etc/systemd/system/k3s.service.env", "HTTPS_PROXY=http://all:1\nCONTAINERD_HTTPS_PROXY=http://images:1\nNO_PROXY=10.0.0.0/8\n");

        var startup = DaemonStartup.Find(new HostRoot(_host.FullName), Socket, "k3s.service").ShouldNotBeNull();

        startup.ConfigFile.ShouldBeNull();
        startup.Proxies.Https!.Host.ShouldBe("images");
        startup.Proxies.GetProxy(new Uri("https://10.1.2.3")).ShouldBeNull();
    }

    /// <summary>A pod sees the administrator's folder, and not where packages have their units.</summary>
    [Fact]
    public void Drop_ins_alone_show_the_environment()
    {
        Write("/etc/systemd/system/containerd.service.d/http-proxy.conf", "[Service]\nEnvironment=HTTPS_PROXY=http://p:1\n");

        var startup = DaemonStartup.Find(new HostRoot(_host.FullName), Socket, "containerd.service").ShouldNotBeNull();

        (startup.ConfigFile, startup.Proxies.Https!.Host).ShouldBe((null, "p"));
    }

    [Fact]
    public void Drop_ins_environment_files_and_the_manager_add_to_a_unit()
    {
        Write("/etc/systemd/system.conf", "[Manager]\nDefaultEnvironment=\"HTTP_PROXY=http://manager:1\" A=manager B=manager\n");
        Write("/usr/lib/systemd/system/containerd.service", "[Service]\nExecStart=/usr/bin/containerd\nEnvironment=A=unit\n");
        Write("/usr/lib/systemd/system/containerd.service.d/10-a.conf", "[Service]\nEnvironment=C=hidden\n");
        Write("/etc/systemd/system/containerd.service.d/10-a.conf", "; comment\n[Service]\nExecStart=\nExecStart=/usr/bin/containerd \\\n  --config /etc/other.toml\nUnsetEnvironment=B\n");
        Write("/etc/systemd/system/containerd.service.d/http-proxy.conf", "[Service]\r\nEnvironment=\"HTTPS_PROXY=http://u:p%%40ss@p:1\" 'NO_PROXY=10.0.0.0/8, corp.test'\r\nEnvironmentFile=-/etc/default/containerd\r\nEnvironmentFile=-/etc/none\r\n");
        Write("/etc/default/containerd", "# proxies\nHTTPS_PROXY=\"http://file:2\"\n\nNAME=a b\n");

        var startup = DaemonStartup.Find(new HostRoot(_host.FullName), Socket, "containerd.service").ShouldNotBeNull();

        startup.ConfigFile.ShouldBe("/etc/other.toml");
        startup.Environment.ShouldNotBeNull().OrderBy(variable => variable.Key, StringComparer.Ordinal).Select(variable => $"{variable.Key}={variable.Value}").ShouldBe(
            ["A=unit", "HTTPS_PROXY=http://file:2", "HTTP_PROXY=http://manager:1", "NAME=a b", "NO_PROXY=10.0.0.0/8, corp.test"]);
        startup.Proxies.GetProxy(new Uri("https://r.test"))!.Host.ShouldBe("file");
        startup.Proxies.GetProxy(new Uri("https://a.corp.test")).ShouldBeNull();
    }

    [Fact]
    public void Without_process_and_unit_nothing_is_known() => DaemonStartup.Find(new HostRoot(_host.FullName), Socket, "containerd.service").ShouldBeNull();

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_host.FullName + path)!);
        File.WriteAllText(_host.FullName + path, text);
    }
}
