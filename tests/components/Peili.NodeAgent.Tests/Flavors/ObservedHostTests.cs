using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Tests.Flavors;

public sealed class ObservedHostTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-observed-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Unreadable_path_is_unchanged_until_it_becomes_readable()
    {
        var link = Path.Combine(_folder.FullName, "loop");
        File.CreateSymbolicLink(link, link);
        var host = new ObservedHost();

        host.At(link);
        host.HasChanged().ShouldBeFalse();

        File.Delete(link);
        File.WriteAllText(link, "version = 3");
        host.HasChanged().ShouldBeTrue();
    }
}
