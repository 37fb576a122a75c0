using System.Text.Json;
using Peili.LocalCluster.Containerd;

namespace Peili.Demo;

/// <summary>The nodes and the registry of a demonstration, as the <see cref="Ledger"/> reads them.</summary>
internal interface IDemoSite
{
    IEnumerable<string> NodeNames { get; }

    ContentStore StoreOf(string node);

    /// <summary>Returns the agent's <c>/status</c>.</summary>
    Task<JsonElement> ReadStatusAsync(string node, CancellationToken cancellationToken);

    /// <summary>Stops the registry, and clears its access log.</summary>
    Task StopUpstreamAsync(CancellationToken cancellationToken);

    /// <summary>Returns a counter that grows by the bytes that the registry sends to a node.</summary>
    Task<long> ReadUpstreamBytesAsync(string node, CancellationToken cancellationToken);

    /// <summary>Returns the registry's access log, a line for each request.</summary>
    Task<IReadOnlyList<string>> ReadUpstreamRequestsAsync(CancellationToken cancellationToken);
}
