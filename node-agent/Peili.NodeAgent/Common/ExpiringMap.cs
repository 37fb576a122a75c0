using System.Diagnostics.CodeAnalysis;

namespace Peili.NodeAgent.Common;

/// <summary>A bounded map whose entries expire. A timer removes them, because values may be secrets. Thread-safe.</summary>
internal sealed class ExpiringMap<TKey, TValue> : IDisposable
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, (TValue Value, long AddedAt)> _entries = [];
    private readonly int _maxEntries;
    private readonly TimeSpan _lifetime;
    private readonly TimeProvider _time;
    private readonly ITimer _sweeper;

    /// <param name="maxEntries">Beyond this number the oldest entry is removed.</param>
    /// <param name="lifetime">The time for which an entry counts.</param>
    /// <param name="time">The clock.</param>
    public ExpiringMap(int maxEntries, TimeSpan lifetime, TimeProvider time)
    {
        _maxEntries = maxEntries;
        _lifetime = lifetime;
        _time = time;
        _sweeper = time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Adds or replaces an entry, with a full lifetime.</summary>
    public void Set(TKey key, TValue value)
    {
        lock (_lock)
        {
            if (_entries.Count == 0)
            {
                _sweeper.Change(_lifetime, Timeout.InfiniteTimeSpan);
            }
            else if (_entries.Count >= _maxEntries && !_entries.ContainsKey(key))
            {
                _entries.Remove(_entries.MinBy(entry => entry.Value.AddedAt).Key);
            }

            _entries[key] = (value, _time.GetTimestamp());
        }
    }

    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        lock (_lock)
        {
            var isCurrent = _entries.TryGetValue(key, out var entry) && !IsExpired(entry.AddedAt);
            value = isCurrent ? entry.Value : default;
            return isCurrent;
        }
    }

    public bool Contains(TKey key) => TryGet(key, out _);

    /// <summary>Returns true if there was such an entry.</summary>
    public bool Remove(TKey key)
    {
        lock (_lock)
        {
            return _entries.Remove(key, out var entry) && !IsExpired(entry.AddedAt);
        }
    }

    /// <summary>Returns the entries that have not expired.</summary>
    public IReadOnlyList<KeyValuePair<TKey, TValue>> ToList()
    {
        lock (_lock)
        {
            var current = _entries.Where(entry => !IsExpired(entry.Value.AddedAt));
            return [.. current.Select(entry => KeyValuePair.Create(entry.Key, entry.Value.Value))];
        }
    }

    public void Dispose() => _sweeper.Dispose();

    private bool IsExpired(long addedAt) => _time.GetElapsedTime(addedAt) >= _lifetime;

    private void Sweep()
    {
        lock (_lock)
        {
            foreach (var expired in _entries.Where(entry => IsExpired(entry.Value.AddedAt)).ToList())
            {
                _entries.Remove(expired.Key);
            }

            if (_entries.Count > 0)
            {
                _sweeper.Change(_lifetime / 10, Timeout.InfiniteTimeSpan);
            }
        }
    }
}
