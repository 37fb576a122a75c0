using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Peili.Containerd;

/// <summary>
/// A dictionary whose copies share their unchanged parts. A copy costs a fixed 2 KiB, and a change to it copies one of 256 shards.
/// A map must not be changed once it has been copied.
/// </summary>
internal sealed class ShardedMap<TKey, TValue> : IReadOnlyDictionary<TKey, TValue>
    where TKey : notnull
{
    private const int ShardCount = 256;

    private readonly Dictionary<TKey, TValue>?[] _shards = new Dictionary<TKey, TValue>?[ShardCount];

    /// <summary>The shards that no other map refers to.</summary>
    private readonly BitArray _isOwn = new(ShardCount);

    public ShardedMap()
    {
    }

    public ShardedMap(ShardedMap<TKey, TValue> original)
    {
        original._shards.CopyTo(_shards, 0);
        Count = original.Count;
    }

    public int Count { get; private set; }

    public IReadOnlyCollection<TKey> Keys => new KeyCollection(this);

    IEnumerable<TKey> IReadOnlyDictionary<TKey, TValue>.Keys => Keys;

    public IEnumerable<TValue> Values
    {
        get
        {
            foreach (var entry in this)
            {
                yield return entry.Value;
            }
        }
    }

    public TValue this[TKey key]
    {
        get => TryGetValue(key, out var value) ? value : throw new KeyNotFoundException($"{key} is not in the map.");
        set
        {
            Count += ContainsKey(key) ? 0 : 1;
            GetOwnShard(key)[key] = value;
        }
    }

    public bool ContainsKey(TKey key) => TryGetValue(key, out _);

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        value = default;
        return _shards[IndexOf(key)] is { } shard && shard.TryGetValue(key, out value);
    }

    public bool Remove(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        if (!TryGetValue(key, out value))
        {
            return false;
        }

        Count--;
        return GetOwnShard(key).Remove(key);
    }

    /// <summary>Returns the keys that only one of two maps has, or whose values differ. Shared shards are skipped.</summary>
    public List<TKey> FindDifferences(ShardedMap<TKey, TValue> other, Func<TValue, TValue, bool> areSame)
    {
        var keys = new List<TKey>();
        Dictionary<TKey, TValue> empty = [];
        for (var index = 0; index < ShardCount; index++)
        {
            var (mine, theirs) = (_shards[index] ?? empty, other._shards[index] ?? empty);
            if (mine == theirs)
            {
                continue;
            }

            foreach (var (key, value) in mine)
            {
                if (!theirs.TryGetValue(key, out var twin) || !areSame(value, twin))
                {
                    keys.Add(key);
                }
            }

            foreach (var key in theirs.Keys)
            {
                if (!mine.ContainsKey(key))
                {
                    keys.Add(key);
                }
            }
        }

        return keys;
    }

    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator()
    {
        foreach (var shard in _shards)
        {
            if (shard is null)
            {
                continue;
            }

            foreach (var entry in shard)
            {
                yield return entry;
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static int IndexOf(TKey key) => key.GetHashCode() & (ShardCount - 1);

    private Dictionary<TKey, TValue> GetOwnShard(TKey key)
    {
        var index = IndexOf(key);
        if (!_isOwn[index])
        {
            _isOwn[index] = true;
            _shards[index] = _shards[index] is { } shared ? new Dictionary<TKey, TValue>(shared) : [];
        }

        return _shards[index]!;
    }

    private sealed class KeyCollection(ShardedMap<TKey, TValue> map) : IReadOnlyCollection<TKey>
    {
        public int Count => map.Count;

        public IEnumerator<TKey> GetEnumerator()
        {
            foreach (var entry in map)
            {
                yield return entry.Key;
            }
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
