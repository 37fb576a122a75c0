using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Detects that upstream failed to deliver a download, which the agent never sees: containerd resolves an image again, while a blob that
/// the agent left to upstream has not been committed. That retry stays with the holders, however slow they are.
/// </summary>
internal sealed class PullRetries(PullTable pulls, IRegistryHealth health, TimeProvider time)
{
    private const int MaxEntries = 4096;

    private readonly ConcurrentDictionary<Digest, Miss> _misses = new();

    /// <summary>Records that containerd was sent upstream for a download.</summary>
    /// <param name="content">The blob or manifest.</param>
    /// <param name="digest">Its digest.</param>
    /// <param name="hasLeftHolder">True if the agent gave up on other nodes, and false if none had it.</param>
    public void AddMiss(ContentRequest content, Digest digest, bool hasLeftHolder)
    {
        if (_misses.Count < MaxEntries)
        {
            _misses[digest] = new Miss(content, hasLeftHolder, time.GetTimestamp());
        }
    }

    /// <summary>Called when containerd resolves an image's name, which begins each pull.</summary>
    public void OnResolution(ContentRequest question)
    {
        var misses = _misses.IsEmpty ? [] : Take(entry =>
            entry.Value.Content.Registry == question.Registry && entry.Value.Content.Path.Repository == question.Path.Repository);
        pulls.Begin(question, isRetry: misses.Exists(miss => miss.HasLeftHolder));
        if (misses is [var first, ..] && question.Registry is { } registry)
        {
            // containerd reports only the agent's 404. The probe finds the registry's reason.
            health.ProbeInBackground(new ProbeRequest(registry, first.Content.Path) { Purpose = ProbePurpose.Download });
        }
    }

    /// <summary>Removes the content that containerd has committed, and what has expired.</summary>
    public void Settle(ImageStoreSnapshot snapshot) => Take(entry => snapshot.Contains(entry.Key) || IsExpired(entry.Value));

    private bool IsExpired(Miss miss) => time.GetElapsedTime(miss.At) > TransferTiming.Backoff;

    private List<Miss> Take(Func<KeyValuePair<Digest, Miss>, bool> matches) =>
        [.. _misses.Where(entry => matches(entry) && _misses.TryRemove(entry) && !IsExpired(entry.Value)).Select(entry => entry.Value)];

    private sealed record Miss(ContentRequest Content, bool HasLeftHolder, long At);
}
