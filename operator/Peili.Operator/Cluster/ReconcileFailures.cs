using System.Collections.Concurrent;
using System.Net;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Cluster;

/// <summary>
/// Tracks reconciles that keep failing, for the condition Degraded of RegistryMirrors. <see cref="Refusals"/> has rejected writes.
/// </summary>
internal sealed class ReconcileFailures(TimeProvider time)
{
    /// <summary>Fewer failures in a row are not reported: conflicts and restarting agents pass.</summary>
    private const int Threshold = 8;

    /// <summary>Everything that fails is retried within 30 s.</summary>
    private static readonly TimeSpan s_expiry = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, Failure> _failures = new(StringComparer.Ordinal);

    /// <summary>Called when a failure becomes reportable or ends.</summary>
    public Action Changed { get; set; } = static () => { };

    /// <summary>Records a failure, unless the API server is unavailable: then no condition can be written either.</summary>
    /// <param name="subject">The object, as in <c>Node a</c>.</param>
    /// <param name="mirror">The RegistryMirror that reports it; null for all.</param>
    /// <param name="exception">The cause.</param>
    public void Record(string subject, string? mirror, Exception exception)
    {
        if (exception is ApiException { IsTransient: true, StatusCode: not HttpStatusCode.InternalServerError })
        {
            return;
        }

        var now = time.GetUtcNow();
        var count = _failures.TryGetValue(subject, out var last) && now - last.At <= s_expiry ? last.Count + 1 : 1;
        _failures[subject] = new Failure(mirror, exception.Message, count, now);
        if (count == Threshold)
        {
            Changed();
        }
    }

    public void Clear(string subject)
    {
        if (_failures.TryRemove(subject, out var failure) && failure.Count >= Threshold)
        {
            Changed();
        }
    }

    public bool IsFailing(string subject) => _failures.GetValueOrDefault(subject)?.Count >= Threshold;

    /// <summary>The failures that a RegistryMirror reports, each with its object and cause.</summary>
    public IReadOnlyList<string> Of(string mirror)
    {
        foreach (var expired in _failures.Where(entry => time.GetUtcNow() - entry.Value.At > s_expiry))
        {
            _failures.TryRemove(expired);
        }

        return
        [
            .. _failures.Where(entry => entry.Value.Count >= Threshold && (entry.Value.Mirror ?? mirror) == mirror)
                .OrderBy(entry => entry.Value.Mirror is not null).ThenBy(entry => entry.Key, StringComparer.Ordinal)
                .Select(entry => $"{entry.Key}: {entry.Value.Message.TrimEnd('.')}"),
        ];
    }

    private sealed record Failure(string? Mirror, string Message, int Count, DateTimeOffset At);
}
