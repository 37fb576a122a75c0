using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.TestSupport.Kubernetes;

/// <summary>One API with the CRDs and the operator's roles for all tests of this program, started by the first that needs it.</summary>
[Tier(Tier.Integration)]
public sealed class SharedControlPlane : IAsyncLifetime
{
    /// <summary>The installation's.</summary>
    public const string Namespace = "peili-system";

    private readonly SharedApiServer _server = new();
    private ApiFront? _front;
    private Task<ApiFront>? _starting;

    /// <summary>The kubeconfig of an administrator.</summary>
    public string KubeConfig { get; } = Path.GetTempFileName();

    /// <summary>The API. Where there can be none, the test is skipped.</summary>
    public Task<ApiFront> GetAsync()
    {
        var server = _server.GetAsync();
        return _starting ??= StartAsync(server);
    }

    /// <summary>The server behind the API, for clients that send protobuf, such as Helm. The front forwards only text.</summary>
    public Task<ControlPlane> GetServerAsync() => _server.GetAsync();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_front is not null)
        {
            await _front.DisposeAsync();
        }

        File.Delete(KubeConfig);
        await _server.DisposeAsync();
    }

    private async Task<ApiFront> StartAsync(Task<ControlPlane> server)
    {
        var front = await ApiFront.StartAsync(await server);
        _front = front;
        await File.WriteAllTextAsync(KubeConfig, front.KubeConfig);
        await KubectlAsync("apply", "--validate=false", "-k", Checkout.PathOf("crds", "manifests", "legacy"));
        await KubectlAsync("wait", "--for=condition=Established", "crd", "--all", "--timeout=60s");
        await KubectlAsync("create", "--validate=false", "-f", "-");
        await KubectlAsync("apply", "-k", Checkout.PathOf("config", "rbac"));
        return front;

        async Task KubectlAsync(params string[] arguments) => (await Command.RunAsync(
            "kubectl",
            ["--kubeconfig", KubeConfig, .. arguments],
            arguments[0] == "create" ? $$$"""{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"{{{Namespace}}}"}}""" : "",
            CancellationToken.None)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");
    }
}
