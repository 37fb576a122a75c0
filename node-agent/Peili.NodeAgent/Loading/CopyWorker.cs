using Grpc.Core;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Pinning;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Loading;

/// <summary>Fetches the copies that this node is to keep from peers, one at a time, and again if somebody removes one.</summary>
internal sealed partial class CopyWorker(
    AgentOptions options,
    ImageStoreWatcher watcher,
    LoadedNames names,
    HeldCopies copies,
    ImageCollector collector,
    LoadKeeper keeper,
    TimeProvider time,
    ILogger<CopyWorker> logger)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxRetry = TimeSpan.FromSeconds(30);

    /// <summary>Works until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await watcher.WaitForFirstListAsync(cancellationToken);
        var retry = s_period;
        while (true)
        {
            var list = names.List;
            var kept = list.Images.Where(image => image.Entry.Keep && !options.Inspect).DistinctBy(image => image.Digest).ToList();
            var hasFailed = false;

            // After a restart, the copies that are only to be verified must not wait for a transfer.
            foreach (var image in kept.Where(image => !IsIntact(image)).OrderByDescending(IsPinned))
            {
                hasFailed |= IsKept(image) && !await TryCopyAsync(image, cancellationToken);
            }

            retry = hasFailed && !list.Replaced.IsCompleted ? TimeSpan.FromTicks(Math.Min(retry.Ticks * 2, s_maxRetry.Ticks)) : s_period;
            Task wait = list.Replaced.WaitAsync(kept.Count == 0 ? Timeout.InfiniteTimeSpan : retry, time, cancellationToken);
            await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private bool IsKept(LoadedImage image) => names.List.Images.Any(other => other.Entry.Keep && other.Digest == image.Digest);

    private bool IsPinned(LoadedImage image) => watcher.Current?.TryResolve(ImagePins.NameOf(image.Digest), out _) == true;

    private bool IsIntact(LoadedImage image) =>
        IsPinned(image) && watcher.Current is { } snapshot && copies.BlobsOf(image.Digest)?.All(snapshot.Contains) == true;

    private async Task<bool> TryCopyAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var copy = CopyAsync(image, wanted.Token);
        for (var list = names.List; !copy.IsCompleted && IsKept(image); list = names.List)
        {
            await Task.WhenAny(copy, list.Replaced);
        }

        await wanted.CancelAsync();
        try
        {
            return await copy;
        }
        catch (Exception) when (!IsKept(image))
        {
            // The operator has chosen another node, or the image is unloaded.
            return true;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or RpcException or UnauthorizedAccessException
            or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return Fail(image, CopyState.Failed, failure.Message);
        }
    }

    private async Task<bool> CopyAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        await keeper.PrepareAsync(cancellationToken);
        var lease = ImageCollector.NewLeaseId();
        try
        {
            var collected = await collector.CollectAsync(image, lease, cancellationToken);
            if (collected.Missing is [var missing, ..])
            {
                return Fail(image, CopyState.NoSource, $"no node delivers {missing.Digest}");
            }

            await keeper.PinAsync(image, collected.Blobs, cancellationToken);
            return true;
        }
        finally
        {
            await collector.ReleaseAsync(lease, CancellationToken.None);
        }
    }

    private bool Fail(LoadedImage image, CopyState state, string reason)
    {
        if (copies.SetFailed(image.Digest, state, reason))
        {
            LogFailed(image.Name, reason);
        }

        return false;
    }

    [LoggerMessage(EventId = 1502, Level = LogLevel.Warning, Message = "Cannot copy the loaded image {Image}, retrying: {Reason}")]
    private partial void LogFailed(string image, string reason);
}
