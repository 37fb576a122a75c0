using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Features.Page;

/// <summary>
/// Has the leader add up savings, and every replica show them. The leader keeps them in a ConfigMap, which it writes once a minute if
/// bytes came, and soon after an agent has ended. The others read it once a minute.
/// </summary>
internal sealed partial class SavingsStore(
    SavingsHistory history,
    ApiClient client,
    AppliedObjects applied,
    ClusterCache cache,
    LeaderState leadership,
    OperatorOptions options,
    TimeProvider time,
    ILogger<SavingsStore> logger)
{
    /// <summary>The ConfigMap's name.</summary>
    public const string Name = SavingsTotal.ConfigMapName;

    private const string Key = "buckets";
    private const int TicksPerCount = 12;

    /// <summary>The totals lack the bytes of an agent that has ended for up to this long.</summary>
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(5);

    private readonly EndedAgents _endedAgents = new();
    private bool _isCounting;
    private string? _newest;
    private SavingsTotal _storedEnded = SavingsTotal.None;

    /// <summary>Counts and keeps until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await cache.WaitForSyncAsync(cancellationToken);
        using var timer = new PeriodicTimer(s_tick, time);
        var ticks = 0L;
        do
        {
            var beginsToLead = leadership.IsLeading && !_isCounting;
            if (ticks++ % TicksPerCount == 0 || beginsToLead)
            {
                await CountAsync(cancellationToken);
            }

            await AddEndedAgentsAsync(cancellationToken);
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    /// <summary>Counts once and keeps the result where this replica leads; reads what the leader kept elsewhere.</summary>
    public async Task CountAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (!_isCounting)
            {
                await FollowAsync(cancellationToken);
                if (leadership.IsLeading)
                {
                    _isCounting = true;
                    history.Begin();
                }
            }

            if (_isCounting)
            {
                history.Add();
                await KeepAsync(cancellationToken);
            }
        }
        catch (ApiException exception)
        {
            LogFailed(exception.Message);
        }
    }

    /// <summary>Every replica watches, so that a new leader knows the counters from before its own first writes.</summary>
    private async Task AddEndedAgentsAsync(CancellationToken cancellationToken)
    {
        // A new leader first has to read the stored sum.
        if (leadership.IsLeading && !_isCounting)
        {
            return;
        }

        var ended = _endedAgents.Find(cache.Statuses.Items.Values, IsInPool);
        if (ended.Count == 0)
        {
            return;
        }

        history.Ended = history.Ended.Add(ended);
        if (_isCounting)
        {
            await CountAsync(cancellationToken);
        }

        bool IsInPool(string node) => cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, node))?.Mirror is not null;
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        var map = await client.GetAsync(Kinds.ConfigMap, new NamespacedName(options.Namespace, Name), cancellationToken);
        var data = map?.Field("data") ?? default;

        // Somebody else may have written there: what is no bucket is left out.
        var lines = (data.Text(Key) ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(SavingsHistory.MostBuckets);
        var buckets = lines.Select(SavingsBucket.Parse).OfType<SavingsBucket>().ToArray();
        _newest = buckets.LastOrDefault()?.ToLine();
        _storedEnded = SavingsTotal.Parse(data.Text(SavingsTotal.Key));
        history.Follow(buckets);
        history.Ended = _storedEnded;
    }

    private async Task KeepAsync(CancellationToken cancellationToken)
    {
        var lines = history.Read().Buckets.Where(bucket => bucket.FromPeers + bucket.FromLocal > 0).Select(bucket => bucket.ToLine()).ToArray();
        var ended = history.Ended;

        // The agents also end in an uninstallation, which must leave no ConfigMap behind.
        var hasNewEnded = ended != _storedEnded && cache.Mirrors.Items.Values.Any(mirror => mirror.Metadata.DeletionTimestamp is null);
        if (!hasNewEnded && (lines.Length == 0 || lines[^1] == _newest))
        {
            return;
        }

        var data = new JsonObject { [Key] = string.Join('\n', lines) + "\n" };
        if (ended != SavingsTotal.None)
        {
            data[SavingsTotal.Key] = ended.ToLine();
        }

        var rendered = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "ConfigMap", ["data"] = data }.Named(options.Namespace, Name);
        await applied.KeepAsync(Kinds.ConfigMap, rendered, cache.ConfigMaps, cancellationToken);
        _newest = lines.LastOrDefault();
        _storedEnded = ended;
    }

    [LoggerMessage(EventId = 160, Level = LogLevel.Warning, Message = "Storing the savings failed, and will be retried: {Reason}")]
    private partial void LogFailed(string reason);
}
