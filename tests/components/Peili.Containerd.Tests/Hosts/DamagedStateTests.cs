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

    [Theory]
    [InlineData("empty", true, 60, "")]
    [InlineData("empty", true, 0, Owners)]
    [InlineData("empty", false, 60, Owners)]
    [InlineData("zeros", true, 60, Owners)]
    public void Only_a_file_that_was_emptied_after_the_agent_stopped_stays_empty(string damage, bool isStopped, int seconds, string left)
    {
        var agent = new Uri(CertsDirectory.Entry.Url);
        _certs.Configure();
        _certs.Open().Withdraw(agent, []);
        if (!isStopped)
        {
            _certs.Configure();
        }

        var recordedAt = File.GetLastWriteTimeUtc(FindBackupFile("written"));
        Damage(_certs.File(HostsFile), damage);
        File.SetLastWriteTimeUtc(_certs.File(HostsFile), recordedAt.AddSeconds(seconds));

        _certs.Open().RestoreEmptied();
        _certs.Configure();
        _certs.Cleanup();

        _certs.Read(HostsFile).ShouldBe(left);
    }

    [Theory]
    [InlineData("server = \"https://cache.test\"\n", "original.toml")]
    [InlineData("server = \"https://cache.test\"\n", "original.toml", "folder")]
    [InlineData("server = \"https://r.test\"\nskip_verify = true\n", "original.toml")]
    [InlineData("skip_verify = true\n", "original.toml", "folder")]
    public void A_file_without_tables_outlives_the_backup_of_an_older_release(string owners, params string[] lost)
    {
        ConfigureWithoutRecord(owners, lost);

        _certs.Configure();
        _certs.Cleanup();

        _certs.Read(HostsFile).ShouldBe(owners);
    }

    [Theory]
    [InlineData("server = \"https://r.test\"\n", "original.toml")]
    [InlineData("server = \"https://r.test\"\nca = [\"ca.crt\"]\n", "original.toml")]
    [InlineData("server = \"https://r.test/v2\"\ncapabilities = [\"pull\", \"resolve\", \"push\"]\n", "original.toml", "folder")]
    public void A_file_that_the_first_release_made_is_removed(string made, params string[] absent)
    {
        _certs.Write("r.test/ca.crt", "-----BEGIN CERTIFICATE-----\n");
        ConfigureWithoutRecord(made, absent);

        _certs.Cleanup();

        File.Exists(_certs.File(HostsFile)).ShouldBeFalse();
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

    private string FindBackupFile(string name) => Directory.GetFiles(_certs.StatePath, name, SearchOption.AllDirectories)
        .Single(file => file.EndsWith($"/r.test/{name}", StringComparison.Ordinal));

    /// <summary>Leaves the state as 0.6.0 and older do, less some files of the backup.</summary>
    private void ConfigureWithoutRecord(string text, string[] absent)
    {
        _certs.Write(HostsFile, text);
        _certs.Configure();
        var written = FindBackupFile("written");
        File.WriteAllText(written, string.Join('\n', File.ReadAllLines(written).Where(line => line != FileBackup.RecordedNote)));
        foreach (var name in absent.Append("record.json"))
        {
            File.Delete(FindBackupFile(name));
        }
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
