using System.Globalization;
using System.Text;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// The tags that the nodes resolved for this node in an outage. containerd records the time of that pull, which must not count as a newer
/// answer of the registry. Stored under the state path, because agents restart during outages too. Thread-safe.
/// </summary>
internal sealed partial class AdoptedTags(AgentOptions options, TimeProvider time, ILogger<AdoptedTags> logger)
{
    private const int MaxEntries = 1024;

    private readonly Lock _lock = new();
    private readonly string _file = Path.Combine(options.StatePath, "adopted-tags");
    private Dictionary<string, Entry>? _entries;

    /// <summary>Records that the nodes resolved a tag.</summary>
    public void Add(string name, TagVersion version) =>
        Update(name, _ => new Entry(version.Digest, version.NamedAt.ToUnixTimeMilliseconds(), long.MaxValue));

    /// <summary>Records that the registry resolves a tag again, so that later pulls count.</summary>
    public void Release(string name) =>
        Update(name, entry => entry is { Until: long.MaxValue } ? entry with { Until = time.GetUtcNow().ToUnixTimeMilliseconds() } : entry);

    /// <summary>Returns the time at which the registry named a digest that this node pulled at <paramref name="pulledAt"/>.</summary>
    public DateTimeOffset NamedAt(string name, Digest digest, DateTimeOffset pulledAt)
    {
        lock (_lock)
        {
            return (_entries ??= Read()).GetValueOrDefault(name) is { } entry
                && entry.Digest == digest && pulledAt.ToUnixTimeMilliseconds() <= entry.Until
                ? DateTimeOffset.FromUnixTimeMilliseconds(entry.NamedAt)
                : pulledAt;
        }
    }

    private void Update(string name, Func<Entry?, Entry?> change)
    {
        lock (_lock)
        {
            var before = (_entries ??= Read()).GetValueOrDefault(name);
            if (change(before) is not { } after || after == before)
            {
                return;
            }

            if (before is null && _entries.Count >= MaxEntries)
            {
                _entries.Remove(_entries.MinBy(entry => entry.Value.Until).Key);
            }

            _entries[name] = after;
            Write(_entries);
        }
    }

    /// <summary>One line for each tag: name, digest, and both times in Unix milliseconds. Other lines are ignored.</summary>
    private Dictionary<string, Entry> Read()
    {
        var entries = new Dictionary<string, Entry>(StringComparer.Ordinal);
        try
        {
            foreach (var line in File.Exists(_file) ? File.ReadLines(_file).Take(MaxEntries) : [])
            {
                if (line.Split(' ') is [var name, var text, var named, var until] && Digest.TryParse(text, out var digest)
                    && long.TryParse(named, NumberStyles.None, CultureInfo.InvariantCulture, out var namedAt)
                    && namedAt <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
                    && long.TryParse(until, NumberStyles.None, CultureInfo.InvariantCulture, out var end))
                {
                    entries[name] = new Entry(digest, namedAt, end);
                }
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogUnusable(_file, exception.Message);
        }

        return entries;
    }

    private void Write(Dictionary<string, Entry> entries)
    {
        try
        {
            var text = string.Concat(entries.Select(entry =>
                string.Create(CultureInfo.InvariantCulture, $"{entry.Key} {entry.Value.Digest} {entry.Value.NamedAt} {entry.Value.Until}\n")));
            if (Directory.Exists(options.StatePath))
            {
                AtomicFile.Write(_file, Encoding.UTF8.GetBytes(text), UnixFileMode.UserRead | UnixFileMode.UserWrite);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogUnusable(_file, exception.Message);
        }
    }

    [LoggerMessage(EventId = 211, Level = LogLevel.Warning, Message = "Cannot use {File}. After a restart, an old tag may win: {Reason}")]
    private partial void LogUnusable(string file, string reason);

    /// <summary>An adopted tag.</summary>
    /// <param name="Digest">Its digest.</param>
    /// <param name="NamedAt">The time at which the registry named the digest to another node.</param>
    /// <param name="Until">Pulls up to this time were resolved by the nodes.</param>
    private sealed record Entry(Digest Digest, long NamedAt, long Until);
}
