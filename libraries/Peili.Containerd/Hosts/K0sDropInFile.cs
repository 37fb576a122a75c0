using Peili.Containerd.Configuration;
using Peili.Containerd.Toml;

namespace Peili.Containerd.Hosts;

/// <summary>The format of a drop-in of k0s: version 2 up to k0s 1.35, and version 3 from 1.36 on.</summary>
public sealed class K0sDropInFile
{
    /// <summary>The only version that k0s 1.36 accepts.</summary>
    public const int NewVersion = 3;

    private const string BootstrapName = "peili-bootstrap.toml";

    private static readonly Key s_configPath =
        new([PluginNames.Cri, "registry", "config_path"], [PluginNames.CriImages, "registry", "config_path"]);

    private static readonly Key s_sandbox = new([PluginNames.Cri, "sandbox_image"], [PluginNames.CriImages, "pinned_images", "sandbox"]);

    private static readonly Key s_unpacks =
        new([PluginNames.Transfer, ParallelUnpacking.Key], [PluginNames.Transfer, ParallelUnpacking.Key]);

    private readonly TomlDocument _document;

    private K0sDropInFile(string location, TomlDocument document) => (Location, _document) = (location, document);

    /// <summary>The host's path of the file.</summary>
    public string Location { get; }

    /// <summary>Why k0s 1.36 does not start with this file, with the place; null if it does. A file may omit its version.</summary>
    public string? Refusal
    {
        get
        {
            if (_document.Find("version") is { } version and not TomlScalar { Value: (long)NewVersion })
            {
                return $"{PlaceOf(version)}: is of version {version}";
            }

            return _document.Find("plugins", PluginNames.Cri) is { } table ? $"{PlaceOf(table)}: has the table {PluginNames.Cri}" : null;
        }
    }

    /// <summary>
    /// True if it has one of Peili's names, and only settings that Peili writes there. Remediation, the bootstrap script and a pasted
    /// remedy leave no other mark.
    /// </summary>
    public bool IsOurs => Path.GetFileName(Location) switch
    {
        K0sDropIn.FileName => (Find(s_configPath) ?? Find(s_unpacks)) is not null && HasOnly(s_configPath, s_unpacks),
        BootstrapName => HasOnly(s_sandbox, s_configPath),
        _ => false,
    };

    /// <summary>Reads a host's drop-ins, in the order of their names.</summary>
    /// <exception cref="InvalidDataException">One of them is not TOML.</exception>
    public static IReadOnlyList<K0sDropInFile> ReadAll(HostRoot root) =>
    [
        .. PathPattern.Find(root, $"{K0sDropIn.Folder}/*.toml").Where(file => FileContent.Exists(root.At(file)))
            .Select(file => new K0sDropInFile(file, K0sDropIn.Parse(root.At(file)))),
    ];

    /// <summary>Returns the text of one of our files in a version, with its comment lines; null if it has that format already.</summary>
    internal string? ConvertTo(int version)
    {
        var isNew = version == NewVersion;
        if (isNew == (Refusal is null))
        {
            return null;
        }

        List<string> lines = [.. _document.ToString().Split('\n').Select(line => line.Trim()).Where(line => line.StartsWith('#'))];
        lines.Add($"version = {version}");
        foreach (var key in (Key[])[s_sandbox, s_configPath, s_unpacks])
        {
            if (Find(key) is { } value)
            {
                var path = isNew ? key.New : key.Old;
                var table = string.Join('.', ["plugins", $"\"{path[0]}\"", .. path[1..^1]]);
                lines.Add($"\n[{table}]\n  {path[^1]} = {value}");
            }
        }

        return string.Join('\n', lines) + "\n";
    }

    /// <summary>An empty table counts as a setting, because it can declare something, such as a runtime.</summary>
    private static int CountSettings(TomlValue value) => value is TomlTable { Count: > 0 } table ? table.Values.Sum(CountSettings) : 1;

    private bool HasOnly(params Key[] keys)
    {
        var all = _document.Root.Where(entry => entry.Key != "version").Sum(entry => CountSettings(entry.Value));
        return all == keys.Count(key => Find(key) is not null);
    }

    private TomlScalar? Find(Key key) => Find(key.New) ?? Find(key.Old);

    private TomlScalar? Find(string[] path) => _document.Find(["plugins", .. path]) as TomlScalar;

    private string PlaceOf(TomlValue value) => $"{Location}:{value.Position.Line}:{value.Position.Column}";

    /// <summary>The paths of a setting below <c>plugins</c>, in both formats.</summary>
    private sealed record Key(string[] Old, string[] New);
}
