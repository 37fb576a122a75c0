using Peili.Containerd.Files;
namespace Peili.Containerd.Tests;

public sealed class HostRootTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-root-");

    [Fact]
    public void A_path_of_the_host_is_below_its_folder()
    {
        var root = new HostRoot(_folder.FullName + "/");

        root.At("/etc/containerd/config.toml").ShouldBe(_folder.FullName + "/etc/containerd/config.toml");
        root.HostPath(root.At("/etc//containerd/./config.toml")).ShouldBe("/etc/containerd/config.toml");
        root.IsMounted.ShouldBeTrue();
    }

    [Fact]
    public void A_pod_reads_optional_folders_in_the_mount_of_the_nodes_etc()
    {
        var node = _folder.FullName + "/host";
        Directory.CreateDirectory($"{node}/etc/docker/certs.d/a.test");
        Directory.CreateSymbolicLink($"{node}/etc/docker/certs.d/b.test", "/etc/docker/certs.d/a.test");
        Directory.CreateSymbolicLink($"{node}/etc/docker/same.d", "/etc/containerd/certs.d");
        var pod = _folder.CreateSubdirectory("pod").FullName;

        var root = new HostRoot(pod, node);

        root.FoldersIn("/etc/docker/certs.d").ShouldBe(["a.test", "b.test"], ignoreOrder: true);
        root.At("/etc/docker/certs.d/b.test").ShouldBe($"{node}/etc/docker/certs.d/a.test");
        root.At("/etc/systemd/system").ShouldBe($"{node}/etc/systemd/system");
        root.HostPath($"{node}/etc/systemd/system/a.conf").ShouldBe("/etc/systemd/system/a.conf");
        root.IsSame("/etc/docker/same.d", "/etc/containerd/certs.d").ShouldBeTrue();
        root.At("/etc/docker-other").ShouldBe($"{pod}/etc/docker-other");

        // Hosts files may be written there, which takes a mount of its own.
        Directory.CreateDirectory($"{pod}/etc/docker");
        new HostRoot(pod, node).At("/etc/docker/certs.d").ShouldBe($"{pod}/etc/docker/certs.d");
    }

    [Theory]
    [InlineData("/var/lib/real", "/var/lib/real/file")]
    [InlineData("real", "/etc/real/file")]
    [InlineData("../opt/./real", "/opt/real/file")]
    [InlineData("../../../../outside", "/outside/file")]
    [InlineData("/../../outside", "/outside/file")]
    public void A_link_is_followed_as_the_host_would(string target, string expected)
    {
        Directory.CreateDirectory(_folder.FullName + "/etc");
        File.CreateSymbolicLink(_folder.FullName + "/etc/link", target);

        new HostRoot(_folder.FullName).At("/etc/link/file").ShouldBe(_folder.FullName + expected);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_folder_is_the_same_by_way_of_a_link(bool isMounted)
    {
        Directory.CreateDirectory(_folder.FullName + "/6089/args");
        File.CreateSymbolicLink(_folder.FullName + "/current", "6089");
        File.CreateSymbolicLink(_folder.FullName + "/circle", "circle");
        var (host, at) = isMounted ? (new HostRoot(_folder.FullName), "") : (HostRoot.Own, _folder.FullName);

        host.IsSame($"{at}/current/args", $"{at}/6089/args/").ShouldBeTrue();
        host.IsSame($"{at}/current/args", $"{at}/6090/args").ShouldBeFalse();
        host.IsSame($"{at}/current/args", $"{at}/circle/args").ShouldBeFalse();
    }

    /// <summary>As in the agent's pod on MicroK8s. <c>/var</c> may be a file system of its own.</summary>
    [Theory]
    [InlineData("/var/snap/microk8s/6089/args", "/var/snap/microk8s/6089/args/certs.d", true)]
    [InlineData("/snap/microk8s/6089/args", "/var/snap/microk8s/6089/args/certs.d", true)]
    [InlineData("/var/snap/microk8s/6089/args", "/var/snap/microk8s/6090/args/certs.d", false)]
    [InlineData("/", "/srv/certs.d", false)]
    public void A_container_knows_a_folder_by_what_was_mounted(string source, string named, bool isSame)
    {
        string[] lines =
        [
            "700 600 0:50 / / rw,relatime - overlay overlay rw",
            $"701 700 8:1 {source} /var/snap/microk8s/current/args rw,relatime - ext4 /dev/sda1 rw",
            "702 700 8:1 /var/snap/microk8s/common /var/snap/microk8s/common rw,relatime - ext4 /dev/sda1 rw",
        ];

        new MountTable(lines).IsMountedFrom("/var/snap/microk8s/current/args/certs.d", named).ShouldBe(isSame);
    }

    [Fact]
    public void Links_in_a_circle_are_an_error()
    {
        File.CreateSymbolicLink(_folder.FullName + "/a", "/b");
        File.CreateSymbolicLink(_folder.FullName + "/b", "a");

        Should.Throw<IOException>(() => new HostRoot(_folder.FullName).At("/a/file")).Message.ShouldBe("/a/file: too many symbolic links");
    }

    [Fact]
    public void The_processes_own_root_leaves_links_to_the_system()
    {
        File.CreateSymbolicLink(_folder.FullName + "/link", "/tmp");

        HostRoot.Own.At(_folder.FullName + "/link/file").ShouldBe(_folder.FullName + "/link/file");
        HostRoot.Own.IsMounted.ShouldBeFalse();
    }

    [Fact]
    public void A_folder_that_is_not_there_is_an_error() =>
        Should.Throw<DirectoryNotFoundException>(() => new HostRoot(_folder.FullName + "/none"));

    public void Dispose() => _folder.Delete(recursive: true);
}
