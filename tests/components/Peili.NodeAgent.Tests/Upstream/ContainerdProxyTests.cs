using Peili.Containerd;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Tests.Support;
using Peili.Shared;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>
/// A registry that only containerd reaches, for it alone has a proxy. The host is as a pod sees it: containerd's process, whose environment the kernel
/// does not show without capabilities, and the administrator's units.
/// </summary>
public sealed class ContainerdProxyTests : IAsyncDisposable
{
    private const string Socket = "/run/containerd/containerd.sock";
    private const string Process = "proc/4321";
    private const string DropIn = "etc/systemd/system/containerd.service.d/http-proxy.conf";

    private readonly TestDirectory _host = new();
    private readonly FakePeer _proxy = new(exchange => exchange.SendEmptyAsync(401));

    public ContainerdProxyTests()
    {
        Write($"{Process}/cmdline", "/usr/bin/containerd\0");
        Write($"{Process}/cgroup", "0::/../../../system.slice/containerd.service\n");
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        _host.Dispose();
    }

    [Fact]
    public async Task A_pod_asks_a_registry_through_the_proxy_of_containerds_unit()
    {
        Write(DropIn, $"[Service]\nEnvironment=\"HTTP_PROXY=http://{_proxy.Address}\" \"NO_PROXY=10.0.0.0/8\"\n");
        Write("etc/containerd/certs.d/hidden.test/hosts.toml", "server = \"http://hidden.test\"\n\n[host]\n");
        using var agent = new HealthWithoutCri(TimeProvider.System, _host.PathOf("etc/containerd/certs.d"), Proxies(string.Empty));

        (await agent.Health.IsUpAsync("hidden.test", null, TestContext.Current.CancellationToken)).ShouldBeTrue();

        _proxy.Requests.ShouldHaveSingleItem().Target.ShouldBe("http://hidden.test/v2/");
    }

    [Theory]
    [InlineData("process", "unit", "own", "process")]
    [InlineData("", "unit", "own", "")]
    [InlineData(null, "unit", "own", "own")]
    [InlineData(null, "unit", "", "unit")]
    [InlineData(null, "", "own", "own")]
    [InlineData(null, null, "own", "own")]
    [InlineData(null, null, "", "")]
    public void What_containerd_has_counts_and_where_only_its_unit_is_seen_what_the_agent_was_told(string? process, string? unit, string own, string expected)
    {
        if (process is not null)
        {
            Write($"{Process}/environ", $"PATH=/bin\0HTTPS_PROXY={process}\0");
        }

        if (unit is not null)
        {
            // More of it may stand in a file that is not mounted.
            Write(DropIn, $"[Service]\nEnvironment=HTTPS_PROXY={unit}\nEnvironmentFile=/etc/environment\n");
        }

        (Proxies(own).GetProxy(new Uri("https://registry.test"))?.Host ?? string.Empty).ShouldBe(expected);
    }

    private ContainerdProxy Proxies(string own) => new(
        TestOptions.Default with { ContainerdSocket = Socket },
        new HostRoot(_host.Path),
        ProxySettings.FromEnvironment(new Dictionary<string, string> { ["HTTPS_PROXY"] = own }),
        TimeProvider.System);

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_host.PathOf(path))!);
        _host.Write(path, text);
    }
}
