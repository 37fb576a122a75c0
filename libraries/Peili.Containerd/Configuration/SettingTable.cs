using Peili.Containerd.Toml;

namespace Peili.Containerd.Configuration;

/// <summary>A table put together from several files; every value in it still knows where it is written.</summary>
internal sealed class SettingTable
{
    private readonly Dictionary<string, object> _entries;

    public SettingTable(IEqualityComparer<string>? keys = null) => _entries = new(keys ?? StringComparer.Ordinal);

    public SettingTable(TomlTable table)
        : this() => Merge(table);

    public IEnumerable<string> Keys => _entries.Keys;

    /// <summary>Puts another's entries in: tables are merged, anything else is replaced.</summary>
    public void Merge(TomlTable other)
    {
        foreach (var (key, value) in other)
        {
            if (value is not TomlTable table)
            {
                _entries[key] = value;
            }
            else if (_entries.GetValueOrDefault(key) is SettingTable mine)
            {
                mine.Merge(table);
            }
            else
            {
                _entries[key] = new SettingTable(table);
            }
        }
    }

    /// <summary>Puts another's entries in, with the same rules.</summary>
    public void Merge(SettingTable other)
    {
        foreach (var (key, value) in other._entries)
        {
            if (value is SettingTable table && _entries.GetValueOrDefault(key) is SettingTable mine)
            {
                mine.Merge(table);
            }
            else
            {
                _entries[key] = value;
            }
        }
    }

    /// <summary>The same table for a release that takes some keys for the same. Of those the last in alphabetical order counts, capitals first.</summary>
    public SettingTable With(IEqualityComparer<string> keys)
    {
        var table = new SettingTable(keys);
        foreach (var (key, value) in _entries.OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            var entry = value is SettingTable inner ? inner.With(keys) : value;
            if (entry is SettingTable more && table.Table(key) is { } mine)
            {
                mine.Merge(more);
            }
            else
            {
                table._entries[key] = entry;
            }
        }

        return table;
    }

    /// <summary>Moves an entry of another table here, under the same key, in place of what is there; does nothing when the other has none.</summary>
    public void Take(string key, SettingTable from)
    {
        if (from._entries.Remove(key, out var value))
        {
            _entries[key] = value;
        }
    }

    /// <summary>Moves an entry of another table into a sub-table of this one, under another key.</summary>
    public void TakeInto(string table, string key, SettingTable from, string fromKey)
    {
        if (from._entries.Remove(fromKey, out var value))
        {
            var inner = Table(table) ?? new SettingTable();
            inner._entries[key] = value;
            _entries[table] = inner;
        }
    }

    public SettingTable? Table(string key) => _entries.GetValueOrDefault(key) as SettingTable;

    public Setting<string?> Text(string key) =>
        Scalar<string>(key) is { } found ? new(found.Value, found.Source) : default;

    /// <summary>The texts of an array; none if the entry is no array.</summary>
    public IEnumerable<string> Texts(string key) =>
        _entries.GetValueOrDefault(key) is TomlArray array ? array.OfType<TomlScalar>().Select(item => item.Value).OfType<string>() : [];

    public Setting<bool> Flag(string key, bool otherwise) =>
        Scalar<bool>(key) is { } found ? found : new(otherwise, null);

    public Setting<long> Number(string key, long otherwise) =>
        Scalar<long>(key) is { } found ? found : new(otherwise, null);

    /// <summary>What is wrong with an entry that is there and not of this type; null if nothing is.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="key">The entry.</param>
    /// <param name="what">The type, for people.</param>
    public Setting<string>? Wrong<T>(string key, string what) =>
        _entries.GetValueOrDefault(key) is null or TomlScalar { Value: T } or T ? null : new Setting<string>($"{key} must be {what}", SourceOf(key));

    /// <summary>The sub-tables of one key, each with where it begins.</summary>
    public IReadOnlyList<Setting<string>> Names(string key) =>
        Table(key) is { } table ? [.. table.Keys.Select(name => new Setting<string>(name, table.SourceOf(name)))] : [];

    /// <summary>Where an entry is written; of a table, where its first value is.</summary>
    public SettingSource? SourceOf(string key) => _entries.GetValueOrDefault(key) switch
    {
        TomlValue { File: { } file } value => new SettingSource(file, value.Position.Line),
        SettingTable table => table.Keys.Select(table.SourceOf).FirstOrDefault(source => source is not null),
        _ => null,
    };

    private Setting<T>? Scalar<T>(string key) =>
        _entries.GetValueOrDefault(key) is TomlScalar { Value: T value } ? new Setting<T>(value, SourceOf(key)) : null;
}
