using Peili.Containerd.Toml;

namespace Peili.Containerd.Configuration;

/// <summary>One file of containerd's configuration.</summary>
/// <param name="Path">The host's path.</param>
/// <param name="Document">What it says.</param>
public sealed record ConfigurationFile(string Path, TomlDocument Document)
{
    /// <summary>Which keys the release takes for the same.</summary>
    internal IEqualityComparer<string> Keys { get; init; } = StringComparer.Ordinal;

    /// <summary>What its key <c>version</c> says; 0 without one.</summary>
    /// <exception cref="ConfigurationException">It is no number.</exception>
    public int Version => Find("version") switch
    {
        null => 0,
        TomlScalar { Value: long version and >= 0 and <= int.MaxValue } => (int)version,
        var other => throw new ConfigurationException($"{Path}:{other.Position.Line}: version must be a number, not {other}"),
    };

    /// <summary>Where the version is written; the first line without one.</summary>
    public SettingSource VersionSource => new(Path, Find("version")?.Position.Line ?? 1);

    /// <summary>The paths and patterns that it imports, as they are written.</summary>
    public IEnumerable<string> Imports => Strings("imports").Select(import => import.Value);

    /// <summary>The tables of its plugins, by name.</summary>
    internal IEnumerable<KeyValuePair<string, TomlTable>> Plugins =>
        (Find("plugins") as TomlTable ?? new TomlTable())
            .Where(plugin => plugin.Value is TomlTable)
            .Select(plugin => KeyValuePair.Create(plugin.Key, (TomlTable)plugin.Value));

    /// <summary>The strings of a top-level list.</summary>
    /// <exception cref="ConfigurationException">It is no list.</exception>
    internal IEnumerable<Setting<string>> Strings(string key) =>
        (Find(key) switch
        {
            null => [],
            TomlArray list => list,
            var other => throw new ConfigurationException($"{Path}:{other.Position.Line}: {key} must be a list, not {other}"),
        }).OfType<TomlScalar>().Where(item => item.Value is string)
            .Select(item => new Setting<string>(item.AsString(), new SettingSource(Path, item.Position.Line)));

    /// <summary>The value of a top-level key; null where there is none. Of several, the last counts.</summary>
    internal TomlValue? Find(string key) => Document.Root.LastOrDefault(entry => Keys.Equals(entry.Key, key)).Value;
}
