using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>The hosts files of an agent that does not own its port.</summary>
public sealed class HostsWithdrawalTests : IDisposable
{
    private static readonly Uri s_agent = new(CertsDirectory.Entry.Url);

    private readonly CertsDirectory _certs = new();

    public static TheoryData<string> Trees => [.. CertsTrees.All.Keys];

    public void Dispose() => _certs.Dispose();

    [Theory]
    [MemberData(nameof(Trees))]
    public void Next_start_writes_the_same_files_and_cleanup_restores_the_originals(string tree)
    {
        var (make, _) = CertsTrees.All[tree];
        make(_certs);
        var before = _certs.Snapshot();
        _certs.Configure(CertsDirectory.SecretEntry);
        var configured = _certs.Snapshot();

        _certs.Open().Withdraw(s_agent).ShouldNotBeEmpty();
        _certs.Configure(CertsDirectory.SecretEntry);
        _certs.Snapshot().ShouldBe(configured);

        _certs.Open().Withdraw(s_agent);
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    [Theory]
    [InlineData(false, true, true)]
    [InlineData(true, true, true)]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    public void Only_the_port_of_the_agent_changes(bool replace, bool upstream, bool hasMirror)
    {
        _certs.Write("quay.test/hosts.toml", "server = \"https://quay.test\"\n[host.\"https://cache.test:29950\"]\n  skip_verify = true\n");
        HostEntry[] mirrors = hasMirror ? [new("https://mirror.test")] : [];
        _certs.Configure(new HostsSettings
        {
            Registries = [HostsDirectory.Default],
            Hosts = [CertsDirectory.SecretEntry, .. mirrors],
            ReplaceExisting = replace,
            Upstream = upstream,
        });
        string[] files = ["_default/hosts.toml", "quay.test/hosts.toml"];
        string[] expected = [.. files.Select(file => _certs.Read(file).Replace("1:29950", "1:00000", StringComparison.Ordinal))];

        _certs.Open().Withdraw(s_agent).Count.ShouldBe(2);

        files.Select(_certs.Read).ShouldBe(expected);
    }

    [Theory]
    [InlineData("http://127.0.0.1:29950", "/upstream")]
    [InlineData("http://[::1]:29950", "")]
    public void Every_spelling_of_the_agent_is_withdrawn(string agent, string path)
    {
        _certs.Configure(new HostEntry(agent + path));

        _certs.Open().Withdraw(new Uri(agent));

        _certs.Read("_default/hosts.toml").ShouldNotContain(":29950");
    }

    [Fact]
    public void Entry_of_an_administrator_stays()
    {
        const string Own = "[host.\"http://127.0.0.1:29950\"]\n";
        _certs.Write("quay.test/hosts.toml", Own);

        _certs.Open().Withdraw(s_agent).ShouldBeEmpty();

        _certs.Read("quay.test/hosts.toml").ShouldBe(Own);
    }

    [Fact]
    public void Full_disk_does_not_keep_the_port_in_the_files()
    {
        _certs.Write("quay.test/hosts.toml", "server = \"https://quay.test\"\n[host.\"https://cache.test\"]\n");
        var before = _certs.Snapshot();
        _certs.Configure(CertsDirectory.SecretEntry);

        var changes = _certs.Open(new FakeFullDisk()).Withdraw(s_agent);

        changes.ShouldAllBe(change => change.Action == HostsAction.Written && change.Remark != null);
        _certs.Read("_default/hosts.toml").ShouldNotContain(":29950");
        _certs.Read("quay.test/hosts.toml").ShouldNotContain(":29950");
        _certs.Configure(CertsDirectory.SecretEntry).Count.ShouldBe(2);
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Full_disk_does_not_keep_a_restarted_agent_out_of_the_files(bool wasFullAtStop)
    {
        _certs.Write("quay.test/hosts.toml", "server = \"https://quay.test\"\n[host.\"https://cache.test\"]\n");
        var before = _certs.Snapshot();
        var settings = new HostsSettings { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.SecretEntry] };
        _certs.Configure(settings);
        var configured = _certs.Snapshot();
        _certs.Open(wasFullAtStop ? new FakeFullDisk() : null).Withdraw(s_agent);

        _certs.Open(new FakeFullDisk()).Configure(settings);

        _certs.Snapshot().ShouldBe(configured);
        _certs.Cleanup();
        _certs.Snapshot().ShouldBe(before);
    }

    private sealed class FakeFullDisk : FileOperations
    {
        public override void Write(string path, ReadOnlySpan<byte> content, UnixFileMode mode) =>
            throw new IOException("No space left on device");
    }
}
