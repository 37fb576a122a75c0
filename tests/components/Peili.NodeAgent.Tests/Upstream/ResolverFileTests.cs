using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd.Files;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.TestSupport;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Upstream;

public sealed class ResolverFileTests : IDisposable
{
    private const string Mounted = "10.0.0.1 reg.test";
    private const string OnNode = "10.0.0.2 reg.test";

    private readonly TestDirectory _pod = new();
    private readonly FakeTimeProvider _time = new();
    private readonly string _path;

    public ResolverFileTests() => _path = _pod.Write("hosts", Mounted);

    public void Dispose() => _pod.Dispose();

    [Theory]
    [InlineData("8:1 / /", "8:1 /etc/hosts", Mounted)]
    [InlineData("0:30 /@ /", "0:30 /@/etc/hosts", Mounted)]
    [InlineData("0:40 / /etc", "0:40 /hosts", Mounted)]
    [InlineData("0:22 /etc/hosts /etc/hosts", "0:22 /etc/hosts", Mounted)]
    [InlineData("8:1 / /", "8:1 /etc/hosts//deleted", OnNode)]
    [InlineData("8:1 / /", "8:1 /nix/store/abc-hosts", OnNode)]
    [InlineData("8:1 / /", "8:2 /etc/hosts", OnNode)]
    public async Task The_mount_is_read_only_if_it_is_the_nodes_own_file(string nodesMount, string source, string expected)
    {
        var mount = new FileMount("/etc/hosts", _path, () => TableOf($"{source} {_path}"), () => TableOf(nodesMount));

        (await Open(mount.ReadState, () => OnNode).ReadAsync()).ShouldBe(new ResolverText(expected, MountState.Live));
    }

    [Fact]
    public async Task Every_replacement_is_followed_also_if_an_editor_keeps_the_former_file()
    {
        var source = "/etc/hosts";
        string? onNode = null;
        var mount = new FileMount("/etc/hosts", _path, () => TableOf($"8:1 {source} {_path}"), () => TableOf("8:1 / /"));
        var file = Open(mount.ReadState, () => onNode);
        (await file.ReadAsync()).Text.ShouldBe(Mounted);

        source = "/etc/hosts~";
        foreach (var text in new[] { OnNode, null, "10.0.0.3 reg.test" })
        {
            onNode = text;
            _time.Advance(TimeSpan.FromSeconds(1));
            (await file.ReadAsync()).Text.ShouldBe(text ?? "");
        }
    }

    [Fact]
    public async Task A_linked_resolv_conf_is_compared_with_the_nodes_after_the_pull()
    {
        var file = Open(() => MountState.Linked, () => OnNode, checksLinkLater: true);
        (await file.ReadAsync()).ShouldBe(new ResolverText(Mounted, MountState.Live));

        await Eventually.IsTrueAsync(
            async () =>
            {
                _time.Advance(ResolverFile.RecheckInterval);
                return (await file.ReadAsync()).Text == OnNode;
            },
            "the comparison has ended");
    }

    [Theory]
    [InlineData("reg.test", false)]
    [InlineData("other.test", true)]
    public async Task If_containerd_cannot_read_a_linked_hosts_file_it_resolves_the_names_in_it(string host, bool isCurrent)
    {
        var hosts = Open(() => MountState.Linked, () => throw new IOException("not a directory"));
        using var resolver = new NodeResolver(hosts, Open(() => MountState.Live, () => ""), _time);

        (await resolver.IsCurrentAsync(host)).ShouldBe(isCurrent);
    }

    private static MountTable TableOf(string mount) => new([$"31 30 {mount} rw - ext4 /dev/root rw"]);

    private ResolverFile Open(Func<MountState> readState, Func<string?> readOnNode, bool checksLinkLater = false) =>
        new(_path, readState, _ => Task.FromResult(readOnNode()), _time, NullLogger.Instance) { ChecksLinkLater = checksLinkLater };
}
