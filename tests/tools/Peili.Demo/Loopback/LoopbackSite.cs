using System.Text.Json;
using Peili.LocalCluster.Containerd;

namespace Peili.Demo.Loopback;

/// <summary>Nodes that share this machine's loopback.</summary>
internal sealed class LoopbackSite(IReadOnlyList<LoopbackNode> nodes, LoopbackRegistry registry) : IDemoSite
{
    public IEnumerable<string> NodeNames => nodes.Select(node => node.Name);

    public ContentStore StoreOf(string node) => Find(node).Store;

    public Task<JsonElement> ReadStatusAsync(string node, CancellationToken cancellationToken) =>
        Find(node).ReadAsync("/status", cancellationToken);

    public async Task StopUpstreamAsync(CancellationToken cancellationToken)
    {
        await registry.StopAsync(cancellationToken);
        registry.AccessLog.Clear();
    }

    /// <summary>All nodes have one address, but only one pulls at a time.</summary>
    public Task<long> ReadUpstreamBytesAsync(string node, CancellationToken cancellationToken) =>
        Task.FromResult(registry.AccessLog.Sum(entry => entry.BodyBytes));

    public Task<IReadOnlyList<string>> ReadUpstreamRequestsAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>([.. registry.AccessLog.Select(entry => entry.Request)]);

    private LoopbackNode Find(string name) => nodes.Single(node => node.Name == name);
}
