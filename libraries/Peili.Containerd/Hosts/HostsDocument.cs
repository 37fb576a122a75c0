using System.Text.RegularExpressions;
using Peili.Containerd.Toml;

namespace Peili.Containerd.Hosts;

/// <summary>A hosts.toml as containerd reads it.</summary>
internal sealed partial class HostsDocument
{
    private const string HostKey = "host";

    private readonly string[] _lines;
    private readonly TomlDocument _toml;

    /// <summary>The lines with a table's header, from 1, and whose it is: a host's name, <c>host</c> itself or null for others.</summary>
    private readonly SortedDictionary<int, (bool IsHost, string? Name)> _headers = [];

    private HostsDocument(string file, string text, TomlDocument toml)
    {
        File = file;
        _lines = text.Split('\n');
        _toml = toml;
        foreach (var (key, value) in toml.Root)
        {
            if (key == HostKey && value is TomlTable hosts)
            {
                AddHeader(hosts, true, null);
                foreach (var (name, host) in hosts)
                {
                    FindHeaders(host, true, name);
                }
            }
            else
            {
                FindHeaders(value, key == HostKey, null);
            }
        }
    }

    /// <summary>The file's name, for messages.</summary>
    public string File { get; }

    /// <summary>Everything in the file.</summary>
    public TomlTable Root => _toml.Root;

    /// <summary>The hosts in the order in which containerd 1 tries them. Those in braces have no position there and come first, in no certain order.</summary>
    public IReadOnlyList<string> HostsByPosition => Root.GetValueOrDefault(HostKey) is TomlTable hosts
        ? [.. hosts.OrderBy(host => host.Value is TomlTable table && IsInline(table) ? 0 : host.Value.Position.Line).Select(host => host.Key)]
        : [];

    /// <summary>The hosts in the order in which containerd 2 tries them: by header. A host without a header does not count; one whose tables are apart counts twice, one without a name not if it is the first.</summary>
    public IReadOnlyList<string> HostsByHeader
    {
        get
        {
            var names = _headers.Values.Select(header => header.Name).OfType<string>().ToArray();
            return [.. names.Where((name, index) => name != (index == 0 ? string.Empty : names[index - 1]))];
        }
    }

    /// <summary>The place of a header that has a bracket in quotes; null if there is none.</summary>
    public string? HeaderWithBracket => _headers.Keys.Where(line => BracketInQuotes().IsMatch(_toml.Line(line))).Select(line => $"{File}:{line}:1").FirstOrDefault();

    /// <summary>The place of a dotted <c>skip_verify</c> of a host that has other dotted keys before it; null if there is none.</summary>
    public string? LateSkipVerify => (Root.GetValueOrDefault(HostKey) as TomlTable ?? []).Select(host => host.Value).OfType<TomlTable>()
        .Where(host => host.Keys.Skip(1).Contains("skip_verify")).Select(host => host.KeyPosition("skip_verify"))
        .Where(key => _toml.Line(key.Line)[..(key.Column - 1)].TrimEnd().EndsWith("."))
        .Select(key => $"{File}:{key.Line}:{key.Column}").FirstOrDefault();

    /// <summary>Whether there is a host table, if only an empty one.</summary>
    public bool HasHostTable => Root.ContainsKey(HostKey);

    /// <summary>Whether there is a <c>server</c> key. The containerd of k3s looks for it in lower case only.</summary>
    public bool HasServerKey => Root.ContainsKey("server");

    /// <summary>Reads a file's text.</summary>
    /// <param name="file">Its name, for messages.</param>
    /// <param name="text">The text.</param>
    /// <param name="isOld">Whether it is read as by containerd 1.</param>
    /// <exception cref="InvalidDataException">It is not TOML; the message names file, line and column.</exception>
    public static HostsDocument Parse(string file, string text, bool isOld = false)
    {
        try
        {
            return new HostsDocument(file, text, isOld ? TomlDocument.ParseAsGoToml1(text, file) : TomlDocument.Parse(text, file));
        }
        catch (TomlException exception)
        {
            throw TomlFault.In(file, exception);
        }
    }

    /// <summary>How many characters come before the first line with a table's header; all of them when there is none.</summary>
    public int BeforeFirstHeader(string text) => _headers.Count == 0 ? text.Length : _lines.Take(_headers.Keys.First() - 1).Sum(line => line.Length + 1);

    /// <summary>The value at a path in a host's table; null if there is none.</summary>
    public TomlValue? Find(string host, params ReadOnlySpan<TomlStep> path) => _toml.Find(HostKey, host)!.Find(path);

    /// <summary>The place of a value, for messages.</summary>
    public string Place(TomlValue value) => $"{File}:{value.Position.Line}:{value.Position.Column}";

    /// <summary>The file's text without the tables of some hosts.</summary>
    public string Without(IEnumerable<string> hosts)
    {
        var copy = TomlDocument.Parse(string.Join('\n', _lines), File);
        foreach (var host in hosts)
        {
            copy.Remove(HostKey, host);
        }

        return copy.ToString();
    }

    /// <summary>The text with the lines disabled that set how the registry itself is asked.</summary>
    public string WithoutServer()
    {
        var isHost = false;
        var lines = _lines.Select((line, index) =>
        {
            isHost = _headers.TryGetValue(index + 1, out var header) ? header.IsHost : isHost;
            return isHost ? line : HostsText.Disable(line);
        });
        return string.Join('\n', lines);
    }

    private void FindHeaders(TomlValue value, bool isHost, string? name)
    {
        if (value is TomlArray array)
        {
            foreach (var item in array)
            {
                FindHeaders(item, isHost, null);
            }
        }
        else if (value is TomlTable table && !IsInline(table))
        {
            AddHeader(table, isHost, name);
            foreach (var item in table.Values)
            {
                FindHeaders(item, isHost, name);
            }
        }
    }

    private void AddHeader(TomlTable table, bool isHost, string? name)
    {
        var line = table.Position.Line;
        if (_toml.Line(line).TrimStart(" \t").StartsWith("[") && !(_headers.TryGetValue(line, out var known) && known.Name is not null))
        {
            _headers[line] = (isHost, name);
        }
    }

    /// <summary>Whether a table stands in braces. Its position is then theirs.</summary>
    private bool IsInline(TomlTable table)
    {
        var line = _toml.Line(table.Position.Line);
        var column = 1;
        foreach (var rune in line.EnumerateRunes())
        {
            if (column++ == table.Position.Column)
            {
                return rune.Value == '{';
            }
        }

        return false;
    }

    /// <summary>containerd 1 takes the first closing bracket for the end of the header.</summary>
    [GeneratedRegex("""^\s*\[([^\]"']|"[^\]"]*"|'[^\]']*')*("[^\]"]*\]|'[^\]']*\])""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex BracketInQuotes();
}
