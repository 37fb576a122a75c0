using System.Net;
using k8s.Exceptions;
using k8s.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Watching;
using Peili.Operator.Cluster;

namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>
/// Follows the pods of all namespaces into a <see cref="PodIndex"/> while an ImageSet selects workloads. An informer would keep an
/// object for each pod.
/// </summary>
internal sealed class PodCache(ApiClient client, ClusterCache cache, FailureLog log, TimeProvider time)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_watchTimeout = TimeSpan.FromMinutes(5);
    private static readonly WorkloadPod s_nothing = new();

    private static readonly ResourceKind<WorkloadPod> s_kind =
        new("", "v1", "pods", "Pod", IsNamespaced: true, WorkloadJson.Default.WorkloadPod);

    private volatile Listing? _current;

    /// <summary>The resource version at which the watch goes on; null if a list is needed.</summary>
    private string? _version;

    /// <summary>Null until the pods were listed, or that has failed.</summary>
    public Listing? Current => _current;

    private bool IsWanted => cache.ImageSets.Items.Values.Any(set => set.Spec.Workloads is not null);

    /// <summary>Runs until the token fires. <paramref name="changed"/> is called when the images of a workload may have changed.</summary>
    public async Task RunAsync(Action changed, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var hasFailed = IsWanted && !await TryFollowAsync(changed, cancellationToken);
            if (!IsWanted)
            {
                _current = null;
                _version = null;
            }

            await Task.Delay(hasFailed ? s_retry : s_period, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> TryFollowAsync(Action changed, CancellationToken cancellationToken)
    {
        try
        {
            _version ??= await ListAsync(changed, cancellationToken);
            await WatchAsync(_current!.Index!, changed, cancellationToken);
            return true;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return true;
        }
        catch (Exception exception) when (exception is ApiException or KubeConfigException)
        {
            var isForbidden = exception is ApiException { StatusCode: HttpStatusCode.Forbidden };
            if (isForbidden || exception is ApiException { IsExpired: true })
            {
                _version = null;
            }

            if (!isForbidden)
            {
                log.Followed(exception, s_retry);
            }

            // After any other failure the last list stands.
            if (isForbidden || _current is null)
            {
                _current = new Listing(null, isForbidden, exception.Message);
                changed();
            }

            return false;
        }
    }

    private async Task<string> ListAsync(Action changed, CancellationToken cancellationToken)
    {
        var index = new PodIndex();
        var list = await client.ListAsync(s_kind, new ListOptions(), Take, cancellationToken);
        _current = new Listing(index, IsForbidden: false, Error: "");
        changed();
        return list.ResourceVersion;

        WorkloadPod Take(WorkloadPod pod)
        {
            index.Set(pod, time.GetUtcNow());
            return s_nothing;
        }
    }

    private async Task WatchAsync(PodIndex index, Action changed, CancellationToken cancellationToken)
    {
        var options = new WatchOptions { ResourceVersion = _version!, Timeout = s_watchTimeout };
        await foreach (var change in client.WatchAsync(s_kind, options, cancellationToken))
        {
            if (change.Type == WatchEventType.Error)
            {
                var error = new ApiException(change.Status ?? new V1Status(), (HttpStatusCode)(change.Status?.Code ?? 500));
                _version = error.IsThrottled ? _version : null;
                throw error;
            }

            if (change.Resource is { } pod
                && (change.Type == WatchEventType.Deleted ? index.Remove(pod) : index.Set(pod, time.GetUtcNow())))
            {
                changed();
            }

            _version = change.ResourceVersion;
            if (!IsWanted)
            {
                return;
            }
        }
    }

    /// <summary>Either the pods, or the reason why they cannot be read.</summary>
    internal sealed record Listing(PodIndex? Index, bool IsForbidden, string Error);
}
