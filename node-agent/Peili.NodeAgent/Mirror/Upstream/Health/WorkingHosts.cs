using System.Globalization;
using System.Text;
using Peili.Containerd.Hosts;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>
/// The hosts that have confirmed a manifest to this node. Stored under the state path, because agents restart. Thread-safe.
/// </summary>
internal sealed partial class WorkingHosts(AgentOptions options, TimeProvider time, ILogger<WorkingHosts> logger) : IDisposable
{
    /// <summary>A host counts as working for this long after its last success, because a firewall may have closed it for good.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    /// <summary>A younger record is not renewed, so that an ordinary pull writes nothing.</summary>
    public static readonly TimeSpan Renewal = TimeSpan.FromHours(12);

    private const string FileName = "working-hosts";
    private const int MaxEntries = 256;

    private readonly Lock _lock = new();
    private readonly Lock _writing = new();
    private readonly string _file = Path.Combine(options.StatePath, FileName);
    private Dictionary<string, long>? _foundAt;
    private bool _hasChanged;
    private bool _isDisposed;

    public bool Contains(string url) => IsYoungerThan(url, Lifetime);

    /// <summary>Records a success. The file is written on another thread, because a pull is waiting.</summary>
    public void Add(string url)
    {
        if (IsYoungerThan(url, Renewal))
        {
            return;
        }

        lock (_lock)
        {
            var foundAt = _foundAt ??= Read();
            if (foundAt.Count >= MaxEntries && !foundAt.ContainsKey(url))
            {
                foundAt.Remove(foundAt.MinBy(entry => entry.Value).Key);
            }

            foundAt[url] = time.GetUtcNow().ToUnixTimeSeconds();
            _hasChanged = !_isDisposed;
        }

        Task.Run(Write).Detach("working hosts");
    }

    /// <summary>Writes what is pending. Afterwards the state path is no longer this agent's.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        Write();
    }

    private bool IsYoungerThan(string url, TimeSpan age)
    {
        lock (_lock)
        {
            return (_foundAt ??= Read()).TryGetValue(url, out var at) && time.GetUtcNow().ToUnixTimeSeconds() - at < age.TotalSeconds;
        }
    }

    /// <summary>One line for each host: the time in Unix seconds, and the URL. Other lines are ignored.</summary>
    private Dictionary<string, long> Read()
    {
        var entries = new Dictionary<string, long>(StringComparer.Ordinal);
        try
        {
            foreach (var line in File.Exists(_file) ? File.ReadLines(_file).Take(MaxEntries) : [])
            {
                if (line.Split(' ', 2) is [var text, var url]
                    && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var at))
                {
                    entries[url] = at;
                }
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogUnusable(_file, exception.Message);
        }

        return entries;
    }

    private void Write()
    {
        lock (_writing)
        {
            string text;
            lock (_lock)
            {
                if (!_hasChanged)
                {
                    return;
                }

                _hasChanged = false;
                text = string.Concat(
                    _foundAt!.Select(entry => string.Create(CultureInfo.InvariantCulture, $"{entry.Value} {entry.Key}\n")));
            }

            try
            {
                if (Directory.Exists(options.StatePath) && !HostsTarget.IsReleased(options.StatePath))
                {
                    AtomicFile.Write(_file, Encoding.UTF8.GetBytes(text), UnixFileMode.UserRead | UnixFileMode.UserWrite);
                }
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                LogUnusable(_file, exception.Message);
            }
        }
    }

    [LoggerMessage(
        EventId = 507,
        Level = LogLevel.Warning,
        Message = "Cannot use {File}. After a restart, a cache's refusal may hide the outage of its registry: {Reason}")]
    private partial void LogUnusable(string file, string reason);
}
