namespace Peili.Hosting;

/// <summary>What is failing in this program now. Statuses and metrics read it, which touches no disk. Thread-safe.</summary>
public sealed partial class FailureTable(TimeProvider time, ILogger<FailureTable> logger)
{
    /// <summary>A failing disk can fail a job for every item. Further items are left out.</summary>
    public const int MaxItemsPerJob = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Job, string Item), Entry> _entries = [];

    /// <summary>The lifetime of an entry for work that nobody retries.</summary>
    public static TimeSpan DefaultLifetime { get; } = TimeSpan.FromMinutes(5);

    /// <summary>Called when an entry is added or cleared, but not when one expires.</summary>
    public Action Changed { get; set; } = static () => { };

    /// <summary>Returns the entries, by job, the oldest first.</summary>
    public IReadOnlyList<Failure> Read()
    {
        lock (_lock)
        {
            RemoveExpired();
            var failures = _entries.Values.Select(entry => entry.Failure);
            return [.. failures.OrderBy(failure => failure.Job, StringComparer.Ordinal).ThenBy(failure => failure.Since)];
        }
    }

    /// <summary>Adds or renews an entry. It keeps its text while the fault stays the same, so that is logged and written once.</summary>
    public void Record(Failure failure, Exception? exception = null)
    {
        ArgumentNullException.ThrowIfNull(failure);
        var key = (failure.Job, failure.Item);
        var redacted = failure with { Cause = RecentProblems.Redact(failure.Cause) };
        lock (_lock)
        {
            RemoveExpired();
            var earlier = _entries.GetValueOrDefault(key)?.Failure;
            if (earlier?.Remedy == failure.Remedy && IsSameCause(earlier.Cause, redacted.Cause))
            {
                _entries[key] = new Entry(earlier with { Lifetime = failure.Lifetime }, time.GetTimestamp());
                return;
            }

            if (earlier is null && _entries.Keys.Count(other => other.Job == failure.Job) >= MaxItemsPerJob)
            {
                return;
            }

            _entries[key] = new Entry(redacted with { Since = earlier?.Since ?? time.GetUtcNow() }, time.GetTimestamp());
        }

        // The stack of a file's error tells a reader nothing.
        LogFailing(exception is IOException or UnauthorizedAccessException ? null : exception, redacted.Message);
        Changed();
    }

    /// <summary>Records an exception of work that nobody retries.</summary>
    public void RecordOnce(string job, string item, Exception exception) =>
        Record(Failure.Of(job, item, exception) with { Lifetime = DefaultLifetime }, exception);

    /// <summary>Returns a callback for a library that does not know this table. It records an exception, and null clears that.</summary>
    public Action<Exception?> RecorderFor(string job) => exception =>
    {
        if (exception is null)
        {
            Clear(job);
        }
        else
        {
            RecordOnce(job, "", exception);
        }
    };

    /// <summary>Removes an entry, after a success.</summary>
    public void Clear(string job, string item = "")
    {
        Entry? removed;
        lock (_lock)
        {
            _entries.Remove((job, item), out removed);
        }

        if (removed is not null)
        {
            LogCleared(removed.Failure.Message);
            Changed();
        }
    }

    /// <summary>Removes a job's entries for items that no longer exist.</summary>
    public void ClearItems(string job, Func<string, bool> isGone)
    {
        foreach (var failure in Read().Where(failure => failure.Job == job && failure.Item.Length > 0 && isGone(failure.Item)))
        {
            Clear(job, failure.Item);
        }
    }

    /// <summary>Does a job's work for one item. Any exception becomes the item's entry, and a success clears that.</summary>
    /// <returns>False if the work has failed.</returns>
    /// <exception cref="OperationCanceledException">The token has fired.</exception>
    public async Task<bool> TryAsync(string job, string item, Func<Task> work, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        try
        {
            await work();
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            Record(Failure.Of(job, item, exception), exception);
            return false;
        }

        Clear(job, item);
        return true;
    }

    /// <summary>Words with digits differ from attempt to attempt: temporary names, times, ports.</summary>
    private static bool IsSameCause(string one, string other)
    {
        return WordsOf(one).SequenceEqual(WordsOf(other), StringComparer.Ordinal);

        static IEnumerable<string> WordsOf(string cause) => cause.Split(' ').Where(word => !word.Any(char.IsAsciiDigit));
    }

    private void RemoveExpired()
    {
        foreach (var (key, entry) in _entries)
        {
            if (time.GetElapsedTime(entry.RenewedAt) >= entry.Failure.Lifetime)
            {
                _entries.Remove(key);
            }
        }
    }

    [LoggerMessage(EventId = 102, Level = LogLevel.Error, Message = "Failing: {Failure}")]
    private partial void LogFailing(Exception? exception, string failure);

    [LoggerMessage(EventId = 103, Level = LogLevel.Information, Message = "No longer failing: {Failure}")]
    private partial void LogCleared(string failure);

    private sealed record Entry(Failure Failure, long RenewedAt);
}
