using Peili.Crds;
using Peili.Kubectl.Agents;
using Peili.Kubectl.Api;
using Peili.Kubectl.Archives;
using Peili.Kubernetes.Rest;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Loading;

/// <summary>Uploads images of an archive to the agents that the operator chooses.</summary>
internal sealed class ImageUploader(Installation installation, ImageArchive archive, Progress progress)
{
    private const int Mebibyte = 1024 * 1024;

    /// <summary>Covers the failover of the operator.</summary>
    private static readonly TimeSpan s_operatorTimeout = TimeSpan.FromSeconds(45);

    /// <summary>After Ctrl-C the process has five seconds.</summary>
    private static readonly TimeSpan s_cleanupTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Returns when one node has pinned the image, and the name means it. After a failure the name is as it was.</summary>
    public async Task<LoadedImage> UploadAsync(ArchiveImage image, int? copies, CancellationToken cancellationToken)
    {
        var content = ImageSelection.ContentOf(image);
        var request = new UploadRequest(installation.Client, image.Name!.ToString(), content);
        using var running = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var heartbeat = Task.CompletedTask;
        try
        {
            progress.Say($"requesting the upload of {image.Name}");
            var begun = await request.BeginAsync(cancellationToken);
            heartbeat = request.KeepAliveAsync(running.Token);
            var accepted = await LoadedImages.WaitAsync(
                installation, begun, LoadedImageStatus.Uploading, s_operatorTimeout, cancellationToken);
            var node = accepted.Status!.UploadNode;
            await using var agent = await BlobClient.OpenAsync(installation, node, request.Token, cancellationToken);
            var sent = await SendMissingAsync(agent, image, cancellationToken);
            var committed = await request.CommitAsync(copies, cancellationToken);
            var layers = image.Platforms.SelectMany(platform => platform.Content.Layers).DistinctBy(layer => layer.Digest).ToList();
            progress.WriteLine($"{image.Name}: sent {layers.Count(sent.Contains)} of {layers.Count} layers "
                + $"({ByteCount.Format(sent.Sum(blob => blob.Size))} of {ByteCount.Format(content.Size)}) to {node}");
            return committed;
        }
        catch
        {
            await WithdrawAsync(request);
            throw;
        }
        finally
        {
            await running.CancelAsync();
            await heartbeat.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task WithdrawAsync(UploadRequest request)
    {
        try
        {
            using var deadline = new CancellationTokenSource(s_cleanupTimeout);
            await request.WithdrawAsync(deadline.Token);
        }
        catch (Exception failure) when (failure is ApiException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync(
                $"kubectl peili: cannot withdraw the upload; the operator does so in a minute: {failure.Message}");
        }
    }

    /// <summary>Takes one round for each level: index, manifests, and then configs and layers.</summary>
    private async Task<HashSet<Descriptor>> SendMissingAsync(BlobClient agent, ArchiveImage image, CancellationToken cancellationToken)
    {
        var blobs = image.Blobs.ToDictionary(blob => blob.Digest.ToString(), StringComparer.Ordinal);
        var sent = new HashSet<Descriptor>();
        while (true)
        {
            progress.Say($"finding the layers of {image.Name} that the nodes have");
            var missing = new List<Descriptor>();
            foreach (var digest in await agent.ListMissingAsync(cancellationToken))
            {
                missing.Add(blobs.TryGetValue(digest, out var blob) && sent.Add(blob)
                    ? blob
                    : throw new AgentException($"the agent asks for {digest}, which it has got already, or which the archive lacks"));
            }

            if (missing.Count == 0)
            {
                return sent;
            }

            progress.Say($"MiB of {image.Name}");
            var total = (int)(missing.Sum(blob => blob.Size) / Mebibyte);
            var done = 0L;
            foreach (var blob in missing)
            {
                await using var content = archive.Open(blob);
                await agent.PutAsync(blob, content, OnSent, cancellationToken);
            }

            void OnSent(int count)
            {
                done += count;
                progress.Count(Math.Min((int)(done / Mebibyte), total), total);
            }
        }
    }
}
