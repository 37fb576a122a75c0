using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>The agent's write of a blob into the scripted containerd.</summary>
internal sealed class ScriptedWriter(
    VirtualCluster cluster, VirtualNode node, Blob blob, TimeSpan stallTimeout, CancellationToken cancellationToken) : IContentWriter
{
    private readonly ScriptedIngest _ingest = new(blob, cluster.Nodes.Any(other => other.Store.HasDamage), (_, _) => { });

    public GrowingBlob Ingest => _ingest.Growing;

    public async Task CopyFromAsync(Stream content)
    {
        var buffer = new byte[TransferLimits.IngestStep];
        while (_ingest.Received < blob.Length)
        {
            await cluster.WaitUntilAsync(() => !node.Containerd.IsPaused);
            var start = cluster.Clock.GetTimestamp();
            var read = await content.ReadAtLeastAsync(buffer, minimumBytes: 1, throwOnEndOfStream: true, cancellationToken);
            cluster.Clock.GetElapsedTime(start).ShouldBeLessThan(stallTimeout);
            _ingest.Append(buffer.AsSpan(0, read));
        }

        if (!_ingest.IsIntact)
        {
            throw new InvalidDataException($"unexpected commit digest of {blob.Digest}");
        }

        node.Store.Add(blob);
    }

    public ValueTask DisposeAsync()
    {
        _ingest.Close(node.Store.Has(blob) ? GrowingBlobState.Committed : GrowingBlobState.Aborted);
        return ValueTask.CompletedTask;
    }
}
