using System.Text.Json;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;

namespace Peili.Demo;

/// <summary>Nodes in network namespaces, with or without Kubernetes.</summary>
internal sealed class ClusterSite(Cluster cluster) : IDemoSite
{
    public IEnumerable<string> NodeNames => cluster.Nodes.Select(node => node.Name);

    public ContentStore StoreOf(string node) => Find(node).Containerd.Content;

    public Task<JsonElement> ReadStatusAsync(string node, CancellationToken cancellationToken) =>
        Find(node).Agent.ReadAsync("/status", cancellationToken);

    public async Task StopUpstreamAsync(CancellationToken cancellationToken)
    {
        await cluster.Upstream.StopAsync();
        await cluster.Upstream.ForgetRequestsAsync(cancellationToken);
    }

    public async Task<long> ReadUpstreamBytesAsync(string node, CancellationToken cancellationToken)
    {
        var requests = await cluster.Upstream.ReadRequestsAsync(cancellationToken);
        return requests.Where(request => request.Client.Equals(Find(node).Machine.Address)).Sum(request => request.BodyBytes);
    }

    public async Task<IReadOnlyList<string>> ReadUpstreamRequestsAsync(CancellationToken cancellationToken)
    {
        var requests = await cluster.Upstream.ReadRequestsAsync(cancellationToken);
        return [.. requests.Select(request => $"{request.Method} {request.Target} from {request.Client}")];
    }

    private ClusterNode Find(string name) => cluster.Nodes.Single(node => node.Name == name);
}
