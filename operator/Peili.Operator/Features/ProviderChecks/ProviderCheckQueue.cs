using System.Collections.Concurrent;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Queues;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Features.ImageSets;

namespace Peili.Operator.Features.ProviderChecks;

/// <summary>
/// Runs the checks that agents report as due, each on one holder of its pool. The holders store the results and decide what is due, so
/// a new leader repeats no check.
/// </summary>
internal sealed partial class ProviderCheckQueue(
    ClusterCache cache,
    AgentReports reports,
    AgentAddresses addresses,
    AgentClient agents,
    CheckPodRunner pods,
    TimeProvider time,
    ILogger<ProviderCheckQueue> logger) : IControllerWatches, IDisposable
{
    public const int MaxPods = 3;

    /// <summary>The item that deletes leftover pods.</summary>
    private static readonly Item s_cleanup = new("", "");

    private static readonly TimeSpan s_firstRetry = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_maxRetry = TimeSpan.FromHours(6);

    /// <summary>The reports of holders list a finished check until they are read again.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMinutes(1);

    private readonly WorkQueue<Item> _queue = new(time);
    private readonly ConcurrentDictionary<Item, (DateTimeOffset NotBefore, TimeSpan NextRetry)> _schedule = new();

    public void Subscribe() => reports.Changed += node =>
    {
        if (reports.Of(node)?.Reply is { } reply && cache.MirrorOf(node) is { } pool)
        {
            foreach (var repository in reply.ProviderChecks)
            {
                _queue.Add(new Item(pool, repository));
            }
        }
    };

    public Task RunAsync(CancellationToken cancellationToken)
    {
        _queue.Add(s_cleanup);
        return _queue.RunAsync(MaxPods, WorkAsync, (item, exception) => LogFailed(exception, item.Repository), cancellationToken);
    }

    public void Dispose() => _queue.Dispose();

    private async Task<TimeSpan?> WorkAsync(Item item, CancellationToken cancellationToken)
    {
        if (item == s_cleanup)
        {
            await pods.DeleteLeftoversAsync(cancellationToken);
            return null;
        }

        var (notBefore, retry) = _schedule.GetValueOrDefault(item, (DateTimeOffset.MinValue, s_firstRetry));
        if (notBefore - time.GetUtcNow() is { Ticks: > 0 } remaining)
        {
            return remaining;
        }

        var holder = cache.Nodes.Items.Values.Where(node => CanCheck(node, item)).Shuffle().FirstOrDefault();
        var mirror = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, item.Pool));
        if (holder is null || addresses.Of(holder) is not { } agent || mirror is not { Metadata.DeletionTimestamp: null })
        {
            _schedule.TryRemove(item, out _);
            return null;
        }

        var isDone = false;
        try
        {
            isDone = await CheckAsync(item.Repository, mirror, holder, agent, cancellationToken);
        }
        catch (AgentUnreachableException exception)
        {
            LogVoid(item.Repository, holder.Name, exception.Message);
        }
        finally
        {
            var nextRetry = 2 * retry < s_maxRetry ? 2 * retry : s_maxRetry;
            _schedule[item] = isDone ? (time.GetUtcNow() + s_pause, s_firstRetry) : (time.GetUtcNow() + retry, nextRetry);
            _queue.AddAfter(s_cleanup, s_firstRetry);
        }

        return isDone ? s_pause : retry;
    }

    private bool CanCheck(Node node, Item item) => node.Mirror == item.Pool && !node.IsUnreachable
        && reports.Of(node.Name) is { IsReady: true, Reply: { Released: false } reply } report && !report.IsFromFormerAgent(node)
        && reply.ProviderChecks.Contains(item.Repository) && ExitProgram.All.ContainsKey(node.Architecture);

    /// <summary>Returns false if the attempt is void.</summary>
    private async Task<bool> CheckAsync(
        string repository, RegistryMirror mirror, Node node, AgentEndpoint agent, CancellationToken cancellationToken)
    {
        var begun = await agents.BeginCheckAsync(agent, new BeginCheckRequest { Repository = repository }, cancellationToken);
        if (begun.Image.Length == 0)
        {
            return true;
        }

        var (result, reason) = await pods.RunAsync(mirror, node, begun.Image, cancellationToken);
        var ended = await agents.EndCheckAsync(agent, new EndCheckRequest { Image = begun.Image, Result = result }, cancellationToken);
        if (result == CheckResult.Void || ended.VoidReason.Length > 0)
        {
            LogVoid(repository, node.Name, result == CheckResult.Void ? reason : ended.VoidReason);
            return false;
        }

        LogChecked(repository, node.Name, result);
        return true;
    }

    [LoggerMessage(EventId = 260, Level = LogLevel.Information, Message = "Provider check of {Repository} on {Node}: {Result}")]
    private partial void LogChecked(string repository, string node, CheckResult result);

    [LoggerMessage(
        EventId = 261, Level = LogLevel.Warning, Message = "Provider check of {Repository} on {Node} is void, retrying: {Reason}")]
    private partial void LogVoid(string repository, string node, string reason);

    [LoggerMessage(EventId = 262, Level = LogLevel.Error, Message = "Provider check of {Repository} failed, retrying")]
    private partial void LogFailed(Exception exception, string repository);

    private sealed record Item(string Pool, string Repository);
}
