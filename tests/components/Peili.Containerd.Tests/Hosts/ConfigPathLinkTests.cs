using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

public sealed class ConfigPathLinkTests : IDisposable
{
    private readonly CertsDirectory _certs = new();

    private string List => $"{_certs.Path}:/etc/docker/certs.d";

    private HostsSettings Settings => new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.Entry], IgnoredList = List };

    public void Dispose() => _certs.Dispose();

    [Fact]
    public void The_link_leads_to_files_that_an_earlier_run_wrote_and_is_removed_with_them()
    {
        _certs.Configure();

        _certs.Configure(Settings).ShouldHaveSingleItem().Path.ShouldBe(List);

        new FileInfo(List).LinkTarget.ShouldBe("../../../certs.d/./.");
        File.ReadAllText($"{List}/_default/hosts.toml").ShouldContain(CertsDirectory.Entry.Url);
        _certs.Plan(Settings).IsEmpty.ShouldBeTrue();
        _certs.Cleanup();
        Directory.Exists($"{_certs.Path}:").ShouldBeFalse();
        Directory.GetFileSystemEntries(_certs.Path).ShouldBeEmpty();
    }

    [Fact]
    public void The_link_is_removed_although_the_state_folder_is_lost()
    {
        _certs.Configure(Settings);
        Directory.Delete(_certs.StatePath, recursive: true);

        _certs.Cleanup().ShouldContain(new HostsChange(List, HostsAction.Removed));

        Directory.Exists($"{_certs.Path}:").ShouldBeFalse();
    }

    [Theory]
    [InlineData("docker.io/hosts.toml", "server = \"https://mirror.example\"\n", false)]
    [InlineData("_default/hosts.toml", "\ufeff[host.\"https://mirror.example\"]\r\n", false)]
    [InlineData("localhost:5000/hosts.toml", "not TOML", false)]
    [InlineData("registry.example/client.cert", "", false)]
    [InlineData("docker.io/hosts.toml", "\ufeff# nothing yet\r\n", true)]
    public void Files_of_others_prevent_the_link_also_after_the_agent_was_added_to_them(string file, string text, bool isLinked)
    {
        _certs.Write(file, text);

        _certs.Configure(Settings);
        _certs.Configure(Settings);

        Directory.Exists(List).ShouldBe(isLinked);
        (new ConfigPathLink(HostRoot.Own, List, _certs.Path).FindObstacle() ?? file).ShouldContain(file);
    }

    [Fact]
    public void A_link_of_somebody_else_stays()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(List)!);
        Directory.CreateSymbolicLink(List, "../../../certs.d");

        _certs.Configure(Settings);
        _certs.Cleanup();

        Directory.Exists(List).ShouldBeTrue();
    }
}
