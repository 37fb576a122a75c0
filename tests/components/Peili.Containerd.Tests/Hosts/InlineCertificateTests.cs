using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>The agent's certificate stands in hosts.toml itself. A <c>ca</c> without it would fail every pull of the registry.</summary>
public sealed class InlineCertificateTests : IDisposable
{
    private static readonly Uri s_agent = new(CertsDirectory.Entry.Url);
    private static readonly HostsSettings s_all = new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.SecretEntry] };

    private readonly CertsDirectory _certs = new();

    public static TheoryData<string> Trees => [.. CertsTrees.All.Keys];

    public void Dispose() => _certs.Dispose();

    [Theory]
    [MemberData(nameof(Trees))]
    public void Every_entry_has_the_certificate_also_after_a_withdrawal_and_without_the_state_path(string tree)
    {
        CertsTrees.All[tree].Make(_certs);
        _certs.Configure(s_all with { Upstream = false });
        _certs.Open().Withdraw(s_agent);
        Directory.Delete(_certs.StatePath, recursive: true);

        var entries = ReadHosts().Where(host => HostsWithdrawal.IsClosed(host.Url)).ToList();

        entries.ShouldNotBeEmpty();
        entries.ShouldAllBe(host => host.InlineCertificate == CertsDirectory.SecretEntry.InlineCertificate && !host.Files.Any());
    }

    [Fact]
    public void Cleanup_takes_the_certificate_out_of_a_file_that_has_lost_its_marks()
    {
        const string Owners = "[host.\"https://cache.example\"]\n";
        _certs.Write("quay.io/hosts.toml", Owners);
        _certs.Configure(s_all);
        var lines = _certs.Read("quay.io/hosts.toml").Split('\n').Where(line => !line.StartsWith('#'));
        _certs.Write("quay.io/hosts.toml", string.Join('\n', lines));

        _certs.Cleanup();

        _certs.Read("quay.io/hosts.toml").ShouldBe(Owners);
    }

    [Fact]
    public void Owner_who_names_the_agent_by_plain_HTTP_gets_no_second_entry()
    {
        const string Owners = "[host.\"http://127.0.0.1:29950\"]\n";
        _certs.Write("quay.io/hosts.toml", Owners);

        _certs.Configure(s_all);

        _certs.Read("quay.io/hosts.toml").ShouldBe(Owners);
    }

    private IEnumerable<RegistryHost> ReadHosts() =>
        from folder in Directory.GetDirectories(_certs.Path)
        from release in HostsSettings.AllReleases
        from host in HostsInForce.Read(HostsFolder.Read(HostRoot.Own, folder)!, release).Hosts
        select host;
}
