using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.LocalCluster.Tests;

/// <summary>The downloads of <c>make test</c> on a Linux without apt and conda. A fake curl serves releases from a folder.</summary>
public sealed class DownloadTests : IDisposable
{
    private const string SetUp =
        """
        mkdir path site bin
        for program in awk bash cat chmod cp flock grep gzip head install mkdir mktemp mv rm sha256sum sort tail tar tr uname; do
            ln -s "$(command -v $program)" path/
        done
        cat >path/curl <<END
        #!/bin/sh
        while [ \$# -gt 1 ]; do [ "\$1" != --output ] || exec >"\$2"; shift; done
        cat "$PWD/site/\${1##*/}"
        END
        chmod +x path/curl

        . "$0/download"
        printf '#!/bin/sh\necho version\n' >bin/containerd && chmod +x bin/containerd
        etcd=etcd-$(sed -n 's/^etcd_version=//p' "$0/fetch-kubernetes")-linux-$architecture
        containerd=containerd-$(sed -n 's/.*\[2\.1\]=\(.*\))/\1/p' "$0/fetch-containerd")-linux-$architecture.tar.gz
        mkdir "$etcd" && cp bin/containerd "$etcd/etcd"
        tar -czf "site/$etcd.tar.gz" "$etcd" && tar -czf "site/$containerd" bin
        cd site
        sha256sum ./*.tar.gz | sed 's# \./# #' >SHA256SUMS
        sha256sum "$containerd" >"$containerd.sha256sum"
        for program in kubectl kube-controller-manager kube-scheduler kube-proxy kubelet kube-apiserver; do
            echo $program >$program
            sha256sum <$program | head -c 64 >$program.sha256
        done
        cd ..
        """;

    private const string Fetch =
        """
        export PATH=$PWD/path XDG_CACHE_HOME=$PWD/cache PEILI_KUBERNETES=
        "$0/fetch-kubernetes" 1.34
        "$0/fetch-containerd" 2.1
        """;

    private readonly TestDirectory _folder = new();

    [Fact]
    public async Task The_projects_own_releases_are_fetched()
    {
        await RunAsync(SetUp, Fetch);

        File.ReadAllText(_folder.PathOf("cache/peili/kubernetes/1.34/kube-apiserver")).ShouldBe("kube-apiserver\n");
        File.Exists(_folder.PathOf("cache/peili/kubernetes/1.34/etcd")).ShouldBeTrue();
        File.Exists(_folder.PathOf("cache/peili/containerd/2.1/usr/bin/containerd")).ShouldBeTrue();
    }

    [Theory]
    [InlineData("""printf '%s\n' '-----BEGIN PGP SIGNED MESSAGE-----' '' "$sum  kubelet" "$(seq 50 | base64 -w 64)" """)]
    [InlineData("""printf '%s *kubelet\r\n' "${sum^^}" """)]
    public async Task Checksums_may_be_signed_in_place_or_written_on_another_system(string printChecksums)
    {
        await RunAsync(SetUp, "sum=$(<site/kubelet.sha256)", $"{printChecksums} >site/kubelet.sha256", Fetch);

        File.ReadAllText(_folder.PathOf("cache/peili/kubernetes/1.34/kubelet")).ShouldBe("kubelet\n");
    }

    [Theory]
    [InlineData("echo '<html>' >site/kubelet.sha256", "has no checksum of kubelet")]
    [InlineData("echo more >>site/kubelet", "kubelet does not match its checksum")]
    [InlineData("rm site/kubelet.sha256", "kubelet.sha256")]
    [InlineData("rm path/curl", "curl is not installed")]
    public async Task A_failed_download_leaves_no_API_server_but_the_reason_for_a_skip(string fault, string reason)
    {
        await RunAsync(SetUp, fault, Fetch);

        File.Exists(_folder.PathOf("cache/peili/kubernetes/1.34/kube-apiserver")).ShouldBeFalse();
        File.ReadAllText(_folder.PathOf("cache/peili/kubernetes/1.34.unavailable")).ShouldContain(reason);
    }

    public void Dispose() => _folder.Dispose();

    private async Task RunAsync(params string[] steps)
    {
        string[] arguments = ["-ec", string.Join('\n', steps), Checkout.PathOf("scripts", "setup")];
        var options = new CommandOptions { WorkingDirectory = _folder.Path };
        (await Command.RunAsync("bash", arguments, "", options, TestContext.Current.CancellationToken)).OutputOrThrow("the downloads");
    }
}
