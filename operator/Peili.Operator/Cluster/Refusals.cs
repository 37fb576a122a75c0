using System.Collections.Concurrent;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Cluster;

/// <summary>
/// The writes that the API server does not want: rights, admission or a rule are against them. RegistryMirrors tell them in their conditions, for what was refused tells nobody.
/// </summary>
internal sealed class Refusals(TimeProvider time)
{
    /// <summary>What is still wanted is tried again every 30 s at the latest.</summary>
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, (string? Mirror, string Message, bool IsOfNodes, DateTimeOffset At)> _refused = new(StringComparer.Ordinal);

    /// <summary>The writes that were refused in the reconcile that is running.</summary>
    private readonly AsyncLocal<ConcurrentQueue<string>?> _ofThisReconcile = new();

    /// <summary>For each subject, the refused writes since its last successful reconcile.</summary>
    private readonly ConcurrentDictionary<string, string[]> _ofSubjects = new(StringComparer.Ordinal);

    /// <summary>Called when something is refused that was not, or no longer.</summary>
    public Action Changed { get; set; } = static () => { };

    /// <summary>Waits for a write, and keeps in mind how it ended.</summary>
    /// <param name="what">What is written, as in <c>DaemonSet peili-system/peili-default-k3s</c>.</param>
    /// <param name="mirror">The RegistryMirror that it is for; null for all of them. Empty for none: the caller tells what is refused.</param>
    /// <param name="isOfNodes">Whether it concerns single nodes.</param>
    /// <param name="write">The write.</param>
    public async Task<T> HeedAsync<T>(string what, string? mirror, bool isOfNodes, Task<T> write)
    {
        if (mirror is "")
        {
            return await write;
        }

        try
        {
            var written = await write;
            End([what]);
            return written;
        }
        catch (ApiException exception) when (exception.IsRefused)
        {
            var isNews = !_refused.TryGetValue(what, out var before) || before.Message != exception.Message;
            _refused[what] = (mirror, exception.Message, isOfNodes, time.GetUtcNow());
            _ofThisReconcile.Value?.Enqueue(what);
            if (isNews)
            {
                Changed();
            }

            throw;
        }
    }

    /// <summary>
    /// Runs a reconcile. Its success ends the refusals that it has failed with before, also where it needs those writes no longer: the
    /// change was undone, or the object is gone.
    /// </summary>
    public async Task<T> TrackAsync<T>(string subject, Func<Task<T>> reconcile)
    {
        var refusedNow = new ConcurrentQueue<string>();
        _ofThisReconcile.Value = refusedNow;
        try
        {
            var result = await reconcile();
            if (_ofSubjects.TryRemove(subject, out var former))
            {
                End(former.Except(refusedNow));
            }

            return result;
        }
        catch (ApiException exception) when (exception.IsRefused)
        {
            var former = _ofSubjects.GetValueOrDefault(subject, []).Where(_refused.ContainsKey);
            _ofSubjects[subject] = [.. former.Union(refusedNow)];
            throw;
        }
    }

    /// <summary>What is refused to a RegistryMirror now, with the server's words; what concerns all of its nodes comes first.</summary>
    public IReadOnlyList<Refusal> Of(string mirror)
    {
        foreach (var old in _refused.Where(entry => time.GetUtcNow() - entry.Value.At > s_memory))
        {
            _refused.TryRemove(old);
        }

        return
        [
            .. _refused.Where(entry => entry.Value.Mirror is null || entry.Value.Mirror == mirror)
                .OrderBy(entry => entry.Value.IsOfNodes).ThenBy(entry => entry.Key, StringComparer.Ordinal)
                .Select(entry => new Refusal($"{entry.Key}: {entry.Value.Message}", entry.Value.IsOfNodes)),
        ];
    }

    private void End(IEnumerable<string> writes)
    {
        var hasChanged = false;
        foreach (var what in writes)
        {
            hasChanged |= _refused.TryRemove(what, out _);
        }

        if (hasChanged)
        {
            Changed();
        }
    }
}
