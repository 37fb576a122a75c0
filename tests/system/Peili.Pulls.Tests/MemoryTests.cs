using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;

namespace Peili.Pulls.Tests;

/// <summary>Memory does not grow with the size of blobs.</summary>
[Collection(typeof(SharedNodes1_6))]
public sealed class MemoryTests(Cluster1_6 nodes) : ClusterTest(nodes)
{
    private const int Transfers = 20;

    /// <summary>More than the native agent may use for all transfers together.</summary>
    private const long BlobSize = 96L << 20;

    // The agent that users have is one native file; what make build leaves is a link to one that needs .NET.
    private static bool IsNative => File.ResolveLinkTarget(AgentOptions.DefaultProgram, returnFinalTarget: false) is null;

    [Fact]
    public async Task An_agent_with_20_transfers_stays_small()
    {
        // The benchmark holds the design's 86 MiB. This test shares its machine, and leaves room for late garbage collection.
        var most = (IsNative ? 90L : 128L) << 20;
        await PrepareAsync();
        await Nodes.Second.Agent.StopAsync(Cancelled);
        await Nodes.Second.Agent.StartAsync(Nodes.OptionsOf("--registry-auth", "none"), Cancelled);
        var image = await OneLayerAsync(BlobSize);
        (await Nodes.First.Containerd.PullAsync(image.ByDigest, TimeSpan.FromMinutes(5), Cancelled)).Error.ShouldBeNull();
        await Nodes.Cluster.WaitAnnouncedAsync(Nodes.First, image.Image, Cancelled);
        var layer = image.Image.Layers[0];
        using var client = Nodes.Second.Machine.CreateHttpClient();
        client.Timeout = Timeout.InfiniteTimeSpan;
        var address = new Uri($"http://{AgentProcess.RegistryEndpoint}/v2/{image.Repository}/blobs/{layer.Digest}");

        var transfers = Task.WhenAll(Enumerable.Range(0, Transfers).Select(_ => DownloadAsync(client, address)));
        var (serving, relaying) = await WatchMemoryAsync(transfers);
        var received = await transfers;

        received.ShouldAllBe(bytes => bytes == layer.Size);
        Report($"{Transfers} transfers: serving agent {serving >> 20} MiB, relaying agent {relaying >> 20} MiB resident at most");
        Math.Max(serving, relaying).ShouldBeLessThanOrEqualTo(most);
    }

    private async Task<(long Serving, long Relaying)> WatchMemoryAsync(Task transfers)
    {
        var (serving, relaying) = (0L, 0L);
        while (!transfers.IsCompleted)
        {
            serving = Math.Max(serving, Resident(Nodes.First));
            relaying = Math.Max(relaying, Resident(Nodes.Second));
            await Task.WhenAny(transfers, Task.Delay(100, Cancelled));
        }

        return (serving, relaying);
    }

    private static long Resident(ClusterNode node) => node.Agent.Process.ReadUsage().ResidentBytes;

    /// <summary>The agent answers 404 until it has found its peer, and whenever a busy machine keeps that from responding.</summary>
    private async Task<long> DownloadAsync(HttpClient client, Uri address)
    {
        HttpResponseMessage? last = null;
        await EventuallyAsync(async () =>
        {
            last?.Dispose();
            last = await client.GetAsync(address, HttpCompletionOption.ResponseHeadersRead, Cancelled);
            return last.StatusCode != HttpStatusCode.NotFound;
        });
        using var response = last!;
        response.StatusCode.ShouldBe(HttpStatusCode.OK);
        await using var body = await response.Content.ReadAsStreamAsync(Cancelled);
        var buffer = new byte[256 * 1024];
        var total = 0L;
        for (int read; (read = await body.ReadAsync(buffer, Cancelled)) > 0;)
        {
            total += read;
        }

        return total;
    }
}
