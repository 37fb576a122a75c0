using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using System.Threading.Channels;
using k8s.Exceptions;
using k8s.Models;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubernetes.Events;

/// <summary>
/// Writes events (events.k8s.io/v1) about objects. An event that is seen again becomes a series: one object that counts. Recording never
/// waits; when the server cannot keep up, events are dropped.
/// </summary>
public sealed class EventRecorder
{
    // Servers up to 1.20 want it there for an object of the whole cluster; newer ones take "default" as well.
    private const string NamespaceOfClusterObjects = "kube-system";
    private const int MaxWaiting = 1000;
    private const int MaxSeries = 4096;
    private const int MaxNoteBytes = 1024;
    private const int MaxNamePrefix = 200;

    private readonly ApiClient _client;
    private readonly EventRecorderOptions _options;
    private readonly Channel<ClusterEvent> _waiting =
        Channel.CreateBounded<ClusterEvent>(new BoundedChannelOptions(MaxWaiting) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly Dictionary<(string? Uid, string? Name, string? Type, string? Reason, string? Action, string? Note), RecordedSeries>
        _series = [];

    /// <summary>Makes a recorder; <see cref="RunAsync"/> does the writing.</summary>
    public EventRecorder(ApiClient client, EventRecorderOptions options)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(options);
        (_client, _options) = (client, options);
    }

    /// <summary>Records that something happened to an object.</summary>
    /// <param name="kind">The object's kind.</param>
    /// <param name="regarding">The object.</param>
    /// <param name="isWarning">Whether a person should look.</param>
    /// <param name="reason">Why, for a program: one word in CamelCase.</param>
    /// <param name="action">What was done or tried, one word in CamelCase.</param>
    /// <param name="note">What happened, for a person; at most 1024 bytes of it are kept.</param>
    public void Record<T>(ResourceKind<T> kind, T regarding, bool isWarning, string reason, string action, string note)
        where T : ApiObject
    {
        ArgumentNullException.ThrowIfNull(kind);
        ArgumentNullException.ThrowIfNull(regarding);
        ArgumentNullException.ThrowIfNull(note);
        var (meta, type) = (regarding.Metadata, isWarning ? "Warning" : "Normal");
        Utf8.FromUtf16(note, stackalloc byte[MaxNoteBytes], out var fitting, out _);
        var now = _client.Time.GetUtcNow();
        var recorded = new ClusterEvent
        {
            Metadata = new ObjectMeta { Namespace = meta.Namespace ?? NamespaceOfClusterObjects, Name = NameFor(meta.Name ?? "") },
            EventTime = now,
            ReportingController = _options.Controller,
            ReportingInstance = _options.Instance,
            Type = type,
            Reason = reason,
            Action = action,
            Note = note[..fitting],
            Regarding = new V1ObjectReference
            {
                ApiVersion = kind.ApiVersion,
                Kind = kind.Kind,
                NamespaceProperty = meta.Namespace,
                Name = meta.Name,
                Uid = meta.Uid,
                ResourceVersion = meta.ResourceVersion,
            },
        };
        _waiting.Writer.TryWrite(recorded);
    }

    /// <summary>Writes what is recorded, until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            var flush = Task.Delay(_options.FlushInterval, _client.Time, cancellationToken);
            while (true)
            {
                // A wait that was cancelled is over like any other, and would be over again at once.
                cancellationToken.ThrowIfCancellationRequested();
                var more = _waiting.Reader.WaitToReadAsync(cancellationToken).AsTask();
                if (await Task.WhenAny(more, flush) == flush)
                {
                    await flush;
                    await FlushAsync(cancellationToken);
                    flush = Task.Delay(_options.FlushInterval, _client.Time, cancellationToken);
                }

                while (_waiting.Reader.TryRead(out var next))
                {
                    await TakeAsync(next, cancellationToken);
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The end that was asked for.
        }
    }

    private async Task TakeAsync(ClusterEvent recorded, CancellationToken cancellationToken)
    {
        var key = (recorded.Regarding!.Uid, recorded.Regarding.Name, recorded.Type, recorded.Reason, recorded.Action, recorded.Note);
        var seenAt = recorded.EventTime!.Value;
        if (_series.TryGetValue(key, out var series) && seenAt - series.LastSeen < _options.SeriesTimeout)
        {
            series.Count++;
            series.LastSeen = seenAt;
            return;
        }

        if (_series.Count >= MaxSeries)
        {
            _series.Remove(_series.MinBy(entry => entry.Value.LastSeen).Key);
        }

        await TryWriteAsync(_series[key] = new RecordedSeries(recorded), cancellationToken);
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        var isAvailable = true;
        foreach (var (key, series) in _series.ToList())
        {
            isAvailable = isAvailable && (series.Count == series.Written || await TryWriteAsync(series, cancellationToken));
            if (_client.Time.GetUtcNow() - series.LastSeen >= _options.SeriesTimeout)
            {
                _series.Remove(key);
            }
        }
    }

    /// <summary>
    /// Updates the count, or creates the event if it is missing. False if the server is unavailable: the next flush retries.
    /// </summary>
    private async Task<bool> TryWriteAsync(RecordedSeries series, CancellationToken cancellationToken)
    {
        var counted = series.Count > 1 ? new EventSeries(series.Count, series.LastSeen) : null;
        try
        {
            if (counted is null
                || await _client.PatchAsync(ClusterEvent.ResourceKind, series.First.Key, PatchOf(counted), cancellationToken) is null)
            {
                await _client.CreateAsync(ClusterEvent.ResourceKind, series.First with { Series = counted }, cancellationToken);
            }
        }
        catch (Exception exception) when (exception is ApiException or KubeConfigException)
        {
            _options.Failed?.Invoke(exception);
            if (exception is not ApiException { IsTransient: false })
            {
                return false;
            }
        }

        series.Written = series.Count;
        return true;
    }

    private static Patch PatchOf(EventSeries series) =>
        Patch.Merge(new JsonObject { ["series"] = JsonSerializer.SerializeToNode(series, Serialization.ModelJson.Default.EventSeries) });

    private static string NameFor(string name) =>
        string.Create(CultureInfo.InvariantCulture, $"{(name.Length <= MaxNamePrefix ? name : name[..MaxNamePrefix]).TrimEnd('.', '-')}.{Guid.NewGuid():N}");
}
