using System.Collections.Concurrent;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Kubernetes.Watching;

namespace Peili.Bench.NewNodes;

/// <summary>Records when each Node appears, and when it has no startup taint. The API's own times have only whole seconds.</summary>
internal sealed class NodeWatch : IAsyncDisposable
{
    public const string Taint = "peili.dev/agent-not-ready";

    private readonly CancellationTokenSource _stopping = new();
    private readonly ApiClient _client;
    private readonly Task _watching;

    public NodeWatch(string kubeConfig)
    {
        _client = new ApiClient(ClusterConfiguration.Build(KubeConfig.Load(kubeConfig)));
        var nodes = new Informer<ApiObject>(_client, ResourceKinds.Any("", "v1", "nodes", "Node", isNamespaced: false));
        nodes.Subscribe(key =>
        {
            Created.TryAdd(key.Name, DateTimeOffset.UtcNow);
            if (nodes.Items.GetValueOrDefault(key)?.Field("spec").Items("taints").All(taint => taint.Text("key") != Taint) == true)
            {
                Untainted.TryAdd(key.Name, DateTimeOffset.UtcNow);
            }
        });
        _watching = nodes.RunAsync(_stopping.Token);
    }

    public ConcurrentDictionary<string, DateTimeOffset> Created { get; } = new(StringComparer.Ordinal);

    public ConcurrentDictionary<string, DateTimeOffset> Untainted { get; } = new(StringComparer.Ordinal);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _watching;
        _client.Dispose();
        _stopping.Dispose();
    }
}
