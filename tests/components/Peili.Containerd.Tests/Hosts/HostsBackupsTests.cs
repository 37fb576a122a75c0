using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

public sealed class HostsBackupsTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("peili-backups-");

    public void Dispose() => _state.Delete(recursive: true);

    [Fact]
    public void Backups_of_each_directory_survive_a_switch_and_come_back()
    {
        Record("/one");
        HostsBackups.SwitchTo("/one/", _state.FullName).ShouldBeNull();

        var one = HostsBackups.SwitchTo("/two", _state.FullName).ShouldNotBeNull();
        HostsDirectory.Recorded(_state.FullName).ShouldBeNull();
        HostsDirectory.Recorded(one.StatePath).ShouldBe("/one");

        Record("/two");
        var two = HostsBackups.SwitchTo("/one", _state.FullName).ShouldNotBeNull();
        HostsDirectory.Recorded(_state.FullName).ShouldBe("/one");
        HostsDirectory.Recorded(two.StatePath).ShouldBe("/two");
    }

    private void Record(string directory) =>
        File.WriteAllText(Path.Combine(_state.CreateSubdirectory("hosts").FullName, ".directory"), directory);
}
