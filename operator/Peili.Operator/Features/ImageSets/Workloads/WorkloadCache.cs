using System.Collections.Concurrent;
using System.Net;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Watching;
using Peili.Operator.Cluster;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>
/// Watches a kind of workloads while an ImageSet selects it. The role for that is optional, so a refusal is a status of those sets and
/// no failure of the operator.
/// </summary>
internal sealed class WorkloadCache(ApiClient client, ClusterCache cache, PodCache pods, FailureLog log)
{
    public const string Forbidden = "WorkloadsForbidden";
    public const string Unreadable = "WorkloadsUnreadable";

    private const string GrantRole =
        "Give it the ClusterRole peili-workload-reader: kubectl apply -k config/workloads, or the Helm value workloads.enabled=true.";

    private const string PodsUnseen = "The operator may not read pods, so the set misses the images that admission adds or renames, "
        + "and the new images of changed CronJobs. ";

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<WorkloadKind, KindState> _kinds = new();

    /// <summary>Called when a workload has changed, or a kind has become readable or unreadable.</summary>
    public Action Changed { get; set; } = static () => { };

    public Task RunAsync(CancellationToken cancellationToken) => Together.RunAsync(
        cancellationToken,
        [
            token => pods.RunAsync(() => Changed(), token),
            .. Enum.GetValues<WorkloadKind>().Select(kind => (Func<CancellationToken, Task>)(token => FollowAsync(kind, token))),
        ]);

    /// <summary>Returns null until the pods and each kind of the selector were listed, or have failed.</summary>
    public SelectedWorkloads? Select(WorkloadSelector selector)
    {
        var items = new List<(WorkloadKind, Workload)>();
        (string, string)? problem = null;
        foreach (var kind in Enum.GetValues<WorkloadKind>().Where(selector.Includes))
        {
            if (!_kinds.TryGetValue(kind, out var state))
            {
                return null;
            }

            problem ??= state.Problem;
            var all = state.Informer?.Items.Values ?? [];
            items.AddRange(all.Where(item => selector.Matches(item.Metadata)).Select(item => (kind, item)));
        }

        return pods.Current switch
        {
            null => null,
            { Index: { } index } => new SelectedWorkloads(items, problem) { Pods = index },
            { IsForbidden: true } =>
                new SelectedWorkloads(items, problem) { Warning = (ImageSetReasons.PodsForbidden, PodsUnseen + GrantRole) },
            var failed => new SelectedWorkloads(items, problem ?? (Unreadable, $"The operator cannot read pods: {failed.Error}")),
        };
    }

    private static ResourceKind<Workload> ResourceOf(WorkloadKind kind, string version) => new(
        kind == WorkloadKind.CronJob ? "batch" : "apps",
        version,
        $"{kind}s".ToLowerInvariant(),
        $"{kind}",
        IsNamespaced: true,
        WorkloadJson.Default.Workload);

    private static KindState StateOf(WorkloadKind kind, Exception failure) => new(
        null,
        failure is ApiException { StatusCode: HttpStatusCode.Forbidden }
            ? (Forbidden, $"The operator may not read {kind}s. {GrantRole}")
            : (Unreadable, $"The operator cannot read {kind}s: {failure.Message}"));

    private bool IsWanted(WorkloadKind kind) => cache.ImageSets.Items.Values.Any(set => set.Spec.Workloads?.Includes(kind) == true);

    private async Task FollowAsync(WorkloadKind kind, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var refusal = IsWanted(kind) ? await WatchAsync(kind, "v1", cancellationToken) : null;
            if (refusal is { IsNotFound: true } && kind == WorkloadKind.CronJob)
            {
                // Kubernetes 1.20.
                refusal = await WatchAsync(kind, "v1beta1", cancellationToken);
            }

            if (refusal is null)
            {
                _kinds.TryRemove(kind, out _);
            }
            else
            {
                Publish(kind, StateOf(kind, refusal));
            }

            await Task.Delay(refusal is null ? s_period : s_retry, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Watches until the server refuses, which is returned, or until no ImageSet selects the kind.</summary>
    private async Task<ApiException?> WatchAsync(WorkloadKind kind, string version, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var refused = new TaskCompletionSource<ApiException>(TaskCreationOptions.RunContinuationsAsynchronously);
        var informer = new Informer<Workload>(client, ResourceOf(kind, version), new InformerOptions { Failed = Fail }, Workload.Trim);
        informer.Subscribe(_ => Changed());
        var running = informer.RunAsync(stop.Token);
        while (await Task.WhenAny(refused.Task, running, Task.Delay(s_period, stop.Token)) != refused.Task
            && !running.IsCompleted && !stop.IsCancellationRequested && IsWanted(kind))
        {
            if (informer.HasSynced)
            {
                Publish(kind, new KindState(informer, null));
            }
        }

        await stop.CancelAsync();
        await running;
        return refused.Task.IsCompleted ? await refused.Task : null;

        void Fail(Exception exception, TimeSpan delay)
        {
            if (exception is ApiException refusal and ({ IsRefused: true } or { IsNotFound: true }))
            {
                refused.TrySetResult(refusal);
                return;
            }

            log.Followed(exception, delay);
            if (_kinds.GetValueOrDefault(kind)?.Informer is null)
            {
                Publish(kind, StateOf(kind, exception));
            }
        }
    }

    private void Publish(WorkloadKind kind, KindState state)
    {
        if (_kinds.GetValueOrDefault(kind) != state)
        {
            _kinds[kind] = state;
            Changed();
        }
    }

    /// <summary>Either an informer that has listed the kind, or a problem.</summary>
    private sealed record KindState(Informer<Workload>? Informer, (string Reason, string Message)? Problem);
}
