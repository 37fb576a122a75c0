namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>The pooled connections of each host. They are replaced when its settings or their files change. Thread-safe.</summary>
internal sealed class RegistryConnections(RegistryHandlerFactory createHandler, ReadClientSettings readClient, TimeProvider time)
    : IDisposable
{
    private const int MaxHosts = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>Returns a host's connections. A request that is pending when they are replaced fails.</summary>
    /// <exception cref="IOException">A file that hosts.toml names cannot be read.</exception>
    public RegistryConnection Get(HostRequest request)
    {
        var host = request.Host;
        var key = KeyOf(request);
        DateTime[] fileTimes = [.. host.Settings.Files.Select(WriteTimeOf)];
        lock (_lock)
        {
            if (_entries.TryGetValue(key, out var entry) && entry.Matches(host, fileTimes))
            {
                return entry.Connection;
            }
        }

        var created = new Entry(host, fileTimes, new RegistryConnection(host.Settings, createHandler, readClient, time));
        lock (_lock)
        {
            if (_entries.TryGetValue(key, out var entry) && entry.Matches(host, fileTimes))
            {
                // Another pull was faster.
                created.Connection.Dispose();
                return entry.Connection;
            }

            Remove(key);
            if (_entries.Count >= MaxHosts)
            {
                Remove(_entries.MaxBy(other => other.Value.Connection.SinceProgress ?? TimeSpan.Zero).Key);
            }

            _entries[key] = created;
            return created.Connection;
        }
    }

    /// <summary>Returns the time since a host last responded to the agent in any way; null if it never has.</summary>
    public TimeSpan? SinceProgress(HostRequest request)
    {
        lock (_lock)
        {
            return _entries.GetValueOrDefault(KeyOf(request))?.Connection.SinceProgress;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _entries.Keys.ToList().ForEach(Remove);
        }
    }

    /// <summary>One mirror can have other settings for each registry.</summary>
    private static string KeyOf(HostRequest request) => $"{request.Registry} {request.Host.Url}";

    private static DateTime WriteTimeOf(string file)
    {
        var path = NodeFiles.Find(file);
        var target = File.ResolveLinkTarget(path, returnFinalTarget: true);
        return File.GetLastWriteTimeUtc(target?.FullName ?? path);
    }

    private void Remove(string key)
    {
        if (_entries.Remove(key, out var entry))
        {
            entry.Connection.Dispose();
        }
    }

    private sealed record Entry(UpstreamHost Host, DateTime[] FileTimes, RegistryConnection Connection)
    {
        public bool Matches(UpstreamHost host, DateTime[] fileTimes) =>
            Host.Settings.HasSettingsOf(host.Settings) && FileTimes.SequenceEqual(fileTimes);
    }
}
