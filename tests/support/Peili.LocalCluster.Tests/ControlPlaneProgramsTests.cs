using Peili.LocalCluster.Kubernetes;

namespace Peili.LocalCluster.Tests;

public sealed class ControlPlaneProgramsTests : IDisposable
{
    private readonly string _assets = Directory.CreateTempSubdirectory("peili-assets-").FullName;

    public void Dispose() => Directory.Delete(_assets, recursive: true);

    [Fact]
    public void What_KUBEBUILDER_ASSETS_names_counts_when_both_programs_are_there()
    {
        File.WriteAllText(Path.Combine(_assets, "etcd"), "");
        var otherwise = new KubernetesPrograms(null, _assets);
        ControlPlanePrograms.Choose(_assets, otherwise, named: null).ShouldBe(otherwise);
        File.WriteAllText(Path.Combine(_assets, "kube-apiserver"), "");
        ControlPlanePrograms.Choose(_assets, otherwise, named: null).TryFind("etcd").ShouldBe(Path.Combine(_assets, "etcd"));
        ControlPlanePrograms.Choose(_assets, otherwise, named: "/somewhere").ShouldBe(otherwise);
    }

    [Fact]
    public void Programs_of_the_folder_that_PEILI_KUBERNETES_names_are_never_mixed_with_those_of_another_release()
    {
        var cache = Directory.CreateDirectory(Path.Combine(_assets, "cache")).FullName;
        foreach (var path in new[] { "kubelet", "cache/kubelet", "cache/kube-proxy", "cache/busybox" })
        {
            File.WriteAllText(Path.Combine(_assets, path), "");
        }

        var programs = new KubernetesPrograms(_assets, cache);

        programs.TryFind("kubelet").ShouldBe(Path.Combine(_assets, "kubelet"));
        programs.TryFind("busybox").ShouldBe(Path.Combine(cache, "busybox"));
        programs.WhyNot("kubelet", "kube-proxy", "busybox").ShouldBe($"PEILI_KUBERNETES is {_assets}, which lacks kube-proxy");
        new KubernetesPrograms("", cache).WhyNot("kubelet", "kube-proxy").ShouldBeNull();
    }

    [Theory]
    [InlineData("Kubernetes v1.20.2\n", "1.20", "legacy")]
    [InlineData("Kubernetes v1.24.17-gke.100", "1.24", "legacy")]
    [InlineData("Kubernetes v1.25.0-alpha.1+4a", "1.25", "default")]
    [InlineData("Kubernetes v1.37.2", "1.37", "default")]
    [InlineData("Kubernetes v0.0.0-master+$Format:%H$", "of no number", "default")]
    public void A_release_says_its_number_and_which_manifests_it_takes(string version, string number, string manifests)
    {
        var release = KubernetesRelease.TryParse(version).ShouldNotBeNull();

        release.ToString().ShouldBe(number);
        release.Manifests.ShouldBe(manifests);
    }

    [Theory]
    [InlineData("")]
    [InlineData("etcd Version: 3.4.23")]
    [InlineData("Kubernetes")]
    public void What_is_no_release_is_refused(string version) => KubernetesRelease.TryParse(version).ShouldBeNull();
}
