using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>What a loss of power, or the repair of a file system, leaves of our files.</summary>
public sealed class DamagedStateTests : IDisposable
{
    private const string HostsFile = "r.test/hosts.toml";
    private const string Owners = "server = \"https://r.test\"\n[host.\"https://cache.test\"]\n";

    private readonly CertsDirectory _certs = new();

    public DamagedStateTests() => _certs.Write(HostsFile, Owners);

    public static MatrixTheoryData<string, string, bool> Damages =>
        new(["original.toml", "written", "record.json", ".directory", "*"], ["gone", "empty", "zeros"], [false, true]);

    public void Dispose() => _certs.Dispose();

    [Theory]
    [MemberData(nameof(Damages))]
    [InlineData("original.toml", "cut", false)]
    [InlineData("original.toml", "cut", true)]
    public void The_owners_settings_outlive_damaged_state(string files, string damage, bool isWrittenAgain)
    {
        _certs.Configure();
        foreach (var file in Directory.GetFiles(_certs.StatePath, files, SearchOption.AllDirectories))
        {
            Damage(file, damage);
        }

        if (isWrittenAgain)
        {
            _certs.Configure();
            _certs.Read(HostsFile).ShouldContain("cache.test");
            _certs.Configure().ShouldBeEmpty("the state is whole again");
        }

        _certs.Cleanup();

        _certs.Read(HostsFile).ShouldBe(Owners);
        Directory.Exists(_certs.File(HostsDirectory.Default)).ShouldBeFalse();
    }

    [Theory]
    [InlineData("empty")]
    [InlineData("zeros")]
    public void A_hosts_file_without_content_comes_back_from_its_backup(string damage)
    {
        _certs.Configure();
        Damage(_certs.File(HostsFile), damage);
        Damage(_certs.File("_default/hosts.toml"), damage);

        _certs.Open().RestoreEmptied();

        _certs.Read(HostsFile).ShouldBe(Owners);
        _certs.Configure().Count.ShouldBe(2);
    }

    [Fact]
    public void An_empty_secret_is_replaced_only_for_a_caller_that_writes_the_hosts_files()
    {
        RegistrySecretFile.ReadOrCreate(_certs.StatePath);
        Damage(Path.Combine(_certs.StatePath, "registry.secret"), "empty");

        Should.Throw<InvalidDataException>(() => RegistrySecretFile.ReadOrCreate(_certs.StatePath));
        RegistrySecretFile.ReadOrCreate(_certs.StatePath, replacesInvalid: true)
            .ShouldBe(RegistrySecretFile.ReadOrCreate(_certs.StatePath));
    }

    private static void Damage(string file, string damage)
    {
        var bytes = File.ReadAllBytes(file);
        File.WriteAllBytes(file, damage switch { "zeros" => new byte[bytes.Length], "cut" => bytes[..(bytes.Length / 2)], _ => [] });
        if (damage == "gone")
        {
            File.Delete(file);
        }
    }
}
