using System.Buffers;
using System.Net.Http.Headers;
using Peili.Containerd.Configuration;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>
/// One pull, as containerd's core/remotes/docker does it. Each blob is asked of the agent and then of the registry (fetcher.go), and a body
/// that ends early is asked for again from that byte (httpreadseeker.go).
/// </summary>
internal sealed class ScriptedPull(VirtualCluster cluster, VirtualNode node, TestImage image, CancellationToken cancelled) : IDisposable
{
    private const int MaxRetriesWithoutProgress = 3;

    private readonly SemaphoreSlim _slots = new(3);
    private readonly CancellationTokenSource _failed = CancellationTokenSource.CreateLinkedTokenSource(node.Containerd.Killed, cancelled);

    /// <summary>From 2.1 on, a download slot is held for one request. Before, it is held for one blob.</summary>
    private bool HasSlotPerRequest => cluster.Release >= new ReleaseNumber(2, 1, 0);

    /// <summary>Returns the error; null if the node has the image.</summary>
    public async Task<string?> RunAsync()
    {
        await cluster.Clock.DelayAsync(cluster.Registry.Uplink.RoundTrip);
        if (node.Agent is { } agent)
        {
            await agent.OnResolutionAsync(image.RequestFor(image.Manifest));
        }

        if (await FetchAsync(image.Manifest) is { } error)
        {
            return error;
        }

        var layers = image.Layers.ToArray();
        cluster.LayerOrder?.Shuffle(layers);
        var errors = await Task.WhenAll(layers.Prepend(image.Config).Select(FetchAsync));
        return errors.Any(failure => failure is not null) ? string.Join("; ", errors.OfType<string>().Distinct()) : null;
    }

    public void Dispose()
    {
        _slots.Dispose();
        _failed.Dispose();
    }

    private async Task<string?> FetchAsync(Blob blob)
    {
        if (node.Store.Has(blob))
        {
            return null;
        }

        try
        {
            await WithSlotAsync(!HasSlotPerRequest, () => IngestAsync(blob));
            return null;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            await _failed.CancelAsync();
            return failure.Message;
        }
    }

    private async Task IngestAsync(Blob blob)
    {
        var ingest = node.Containerd.OpenIngest(blob);
        try
        {
            for (var fruitless = 0; ingest.Received < blob.Length;)
            {
                var before = ingest.Received;
                await DownloadAsync(blob, ingest);
                fruitless = ingest.Received > before ? 0 : fruitless + 1;
                if (fruitless > MaxRetriesWithoutProgress)
                {
                    throw new IOException("unexpected EOF");
                }
            }

            node.Containerd.Commit(blob, ingest);
        }
        finally
        {
            if (ingest.Growing.IsActive)
            {
                ingest.Close(GrowingBlobState.Released);
            }
        }
    }

    /// <summary>Reads one body, from the first host that has the blob.</summary>
    private async Task DownloadAsync(Blob blob, ScriptedIngest ingest)
    {
        var hasBody = false;
        await WithSlotAsync(HasSlotPerRequest, async () =>
            hasBody = await TryReadAsync(AskAgentAsync(blob, ingest.Received), ingest, isUpstream: false));
        if (hasBody)
        {
            return;
        }

        await WithSlotAsync(HasSlotPerRequest, async () =>
        {
            if (!await TryReadAsync(cluster.Registry.GetAsync(node, blob, ingest.Received, _failed.Token), ingest, isUpstream: true))
            {
                throw new IOException($"the registry answered {cluster.Registry.Refusal}");
            }
        });
    }

    private async Task<HttpResponseMessage> AskAgentAsync(Blob blob, long offset)
    {
        var agent = node.Agent ?? throw new HttpRequestException("Connection refused");
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://localhost{image.RequestFor(blob).PathAndQuery}");
        request.Headers.UserAgent.ParseAdd("containerd/scripted");
        request.Headers.Range = offset > 0 ? new RangeHeaderValue(offset, null) : null;
        return await agent.RegistryListener.SendAsync(request, node.Loopback, _failed.Token);
    }

    /// <summary>Returns false if the host is unreachable or refuses, and true if it began a body.</summary>
    private async Task<bool> TryReadAsync(Task<HttpResponseMessage> asking, ScriptedIngest ingest, bool isUpstream)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(TransferLimits.Block);
        try
        {
            using var response = await asking;
            if (!response.IsSuccessStatusCode)
            {
                return false;
            }

            var body = await response.Content.ReadAsStreamAsync(_failed.Token);
            while (await body.ReadAsync(buffer, _failed.Token) is > 0 and var read)
            {
                node.Containerd.UpstreamBytes += isUpstream ? read : 0;
                ingest.Append(buffer.AsSpan(0, read));
                await cluster.WaitUntilAsync(() => !node.Containerd.IsPaused);
            }

            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
        catch (IOException)
        {
            cluster.Trace(node.Name, $"containerd: the body of {ingest.Growing.Digest} ended at byte {ingest.Received}");
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task WithSlotAsync(bool needsSlot, Func<Task> action)
    {
        if (!needsSlot)
        {
            await action();
            return;
        }

        await _slots.WaitAsync(_failed.Token);
        try
        {
            await action();
        }
        finally
        {
            _slots.Release();
        }
    }
}
