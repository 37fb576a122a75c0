using System.Collections.Concurrent;
using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// The uploads that the operator's list permits. One that has broken off leaves its blobs for a while, and the next upload of the same
/// image takes them over. Callers that change it take turns.
/// </summary>
internal sealed class Uploads(ImageCollector collector, TimeProvider time)
{
    /// <summary>Long enough to repair a link and to run the command again.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<string, Upload> _byToken = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Digest, Interrupted> _interrupted = new();

    public bool HasInterrupted => !_interrupted.IsEmpty;

    /// <summary>Returns the upload of a token; null if the list has none.</summary>
    public Upload? Find(string tokenDigest) => _byToken.GetValueOrDefault(tokenDigest);

    public async Task ReconcileAsync(LoadList list, CancellationToken cancellationToken)
    {
        var permitted = list.Images.Where(image => image.Entry.TokenDigest.Length > 0).ToList();
        foreach (var (token, upload) in _byToken)
        {
            if (permitted.Exists(image => image.Entry.Equals(upload.Image.Entry)))
            {
                continue;
            }

            await upload.WithdrawAsync(cancellationToken);
            collector.ReleaseRoom(upload.Hold);
            var isRetained = upload.IsInterrupted
                && _interrupted.TryAdd(upload.Image.Digest, new Interrupted(upload.Hold, time.GetTimestamp()));
            if (!isRetained)
            {
                await upload.Hold.DeleteLeaseAsync(cancellationToken);
            }

            _byToken.TryRemove(token, out _);
        }

        foreach (var image in permitted.Where(image => !_byToken.ContainsKey(image.Entry.TokenDigest)))
        {
            _interrupted.TryRemove(image.Digest, out var earlier);
            var hold = earlier?.Hold ?? collector.CreateHold(image);
            _byToken[image.Entry.TokenDigest] = new Upload(image, hold) { IsInterrupted = earlier is not null };
        }

        await DeleteInterruptedAsync(Retention, cancellationToken);
    }

    /// <summary>Deletes the blobs of the interrupted uploads that were withdrawn at least so long ago.</summary>
    public async Task DeleteInterruptedAsync(TimeSpan minAge, CancellationToken cancellationToken)
    {
        foreach (var (digest, interrupted) in _interrupted.Where(pair => time.GetElapsedTime(pair.Value.WithdrawnAt) >= minAge))
        {
            await interrupted.Hold.DeleteLeaseAsync(cancellationToken);
            _interrupted.TryRemove(digest, out _);
        }
    }

    private sealed record Interrupted(PinHold Hold, long WithdrawnAt);
}
