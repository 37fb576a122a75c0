using System.Runtime.CompilerServices;
using k8s.Exceptions;
using Peili.Kubernetes.Configuration;

namespace Peili.Kubernetes.Tests.Configuration;

/// <summary>A folder and two variables stand in for a pod. They are the process's, so nothing else runs meanwhile.</summary>
[Collection(AloneCollection.Name)]
public sealed class InClusterTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("peili-pod-").FullName;
    private readonly string _before = ServiceAccountPath(null);

    public InClusterTests()
    {
        ServiceAccountPath(null) = _directory;
        Tell("fd00::1", "443");
    }

    public void Dispose()
    {
        ServiceAccountPath(null) = _before;
        Tell(null, null);
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task In_a_pod_the_service_account_counts()
    {
        Write("token", "secret\n");
        Write("ca.crt", "");
        Write("namespace", "peili-system\n");

        var configuration = ClusterConfiguration.InClusterConfig(_directory, TimeProvider.System);

        new Uri(configuration.Host).ShouldBe(new Uri("https://[fd00::1]:443"));
        configuration.CertificateAuthority.ShouldBe(Path.Combine(_directory, "ca.crt"));
        configuration.Namespace.ShouldBe("peili-system");
        (await configuration.TokenProvider.GetAuthenticationHeaderAsync(TestContext.Current.CancellationToken)).ToString().ShouldBe("Bearer secret");
    }

    [Fact]
    public void Outside_of_one_it_is_said_what_is_missing()
    {
        Tell(null, null);
        Should.Throw<KubeConfigException>(() => ClusterConfiguration.InClusterConfig(_directory, TimeProvider.System))
            .Message.ShouldStartWith("not in a cluster: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be set (or KUBECONFIG, outside)");
    }

    private static void Tell(string? host, string? port)
    {
        Environment.SetEnvironmentVariable("KUBERNETES_SERVICE_HOST", host);
        Environment.SetEnvironmentVariable("KUBERNETES_SERVICE_PORT", port);
    }

    // Where the package looks; its own tests move it the same way.
    [UnsafeAccessor(UnsafeAccessorKind.StaticField)]
    private static extern ref string ServiceAccountPath(k8s.KubernetesClientConfiguration? of);

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_directory, name), text);
}
