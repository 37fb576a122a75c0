using System.Collections.Concurrent;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Features.ImageSets;

namespace Peili.Operator.Features.ProviderChecks;

/// <summary>Creates the pod of a provider check, waits for its pull, and deletes it. Thread-safe.</summary>
internal sealed class CheckPodRunner(
    ClusterCache cache,
    ClusterWriter writer,
    ApiClient client,
    AppliedObjects applied,
    PullPodAdmission admission,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time)
{
    /// <summary>A rejected pod is reported in an event, and degrades no RegistryMirror.</summary>
    private const string NoMirror = "";

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<NamespacedName, bool> _running = new();

    /// <summary>Returns the result of a pull without secrets, and the reason if it is void.</summary>
    public async Task<(CheckResult Result, string Reason)> RunAsync(
        RegistryMirror mirror, Node node, string image, CancellationToken cancellationToken)
    {
        // With a new name, no attempt reads the pod of an earlier one.
        var key = new NamespacedName(options.Namespace, $"peili-check-{Random.Shared.GetHexString(12, lowercase: true)}");
        _running[key] = true;
        try
        {
            var rendered = CheckPod.Render(key, mirror, node, image);
            var (pod, admitted) = await admission.ChooseAsync(rendered, resources: null, mirror.Spec.Agent, cancellationToken);
            if (CheckPod.FindChange(rendered, admitted) is { } change)
            {
                return await ReportBlockedAsync(change);
            }

            await KeepProgramAsync(cancellationToken);
            await writer.ApplyAsync(HostPod.Kind, pod, cancellationToken, mirror: NoMirror);
            var pull = await WaitForPullAsync(key, image, cancellationToken);
            var stored = await client.GetAsync(HostPod.Kind, key, cancellationToken);
            await writer.DeleteAsync(Kinds.Pod, key, cancellationToken);
            if (stored is null)
            {
                return (CheckResult.Void, "the pod was deleted");
            }

            // A webhook may treat the dry run differently.
            return CheckPod.FindChange(rendered, stored) is { } laterChange
                ? await ReportBlockedAsync(laterChange)
                : (CheckPod.ResultOf(pull), $"{pull.Reason}: {pull.Message}");
        }
        catch (ApiException exception)
        {
            return exception.IsRefused ? await ReportBlockedAsync(exception.Message) : (CheckResult.Void, exception.Message);
        }
        finally
        {
            _running.TryRemove(key, out _);
        }

        async Task<(CheckResult, string)> ReportBlockedAsync(string reason)
        {
            await writer.ReserveAsync(cancellationToken);
            var message = $"Cannot test whether a pod without secrets can pull {image}: {reason}";
            events.Record(CrdKinds.RegistryMirror, mirror, isWarning: true, EventReasons.ProviderCheckBlocked, "Pull", message);
            return (CheckResult.Void, reason);
        }
    }

    /// <summary>Deletes the pods of earlier leaders, and of attempts that have failed.</summary>
    public async Task DeleteLeftoversAsync(CancellationToken cancellationToken)
    {
        var pods = cache.Pods.Items.Values.Where(pod => CheckPod.IsCheck(pod) && pod.Metadata.DeletionTimestamp is null);
        foreach (var pod in pods.Where(pod => !_running.ContainsKey(pod.Key)))
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }
    }

    private async Task<PullResult> WaitForPullAsync(NamespacedName key, string image, CancellationToken cancellationToken)
    {
        var containers = PullPod.ContainersOf([image]);
        var start = time.GetTimestamp();
        while (time.GetElapsedTime(start) < CheckPod.Deadline)
        {
            await Task.Delay(s_pollInterval, time, cancellationToken);
            if (cache.Pods.Items.GetValueOrDefault(key) is { } pod
                && PullPod.Read(pod, containers, time.GetUtcNow()) is [{ IsSettled: true } result])
            {
                return result;
            }

            // The controller of ImageSets may have deleted it before the cache had this pod.
            await KeepProgramAsync(cancellationToken);
        }

        return new PullResult(image, IsPulled: false, "DeadlineExceeded", "the pull does not end");
    }

    private Task<ApiObject> KeepProgramAsync(CancellationToken cancellationToken) =>
        applied.KeepAsync(Kinds.ConfigMap, PullPod.RenderProgram(options.Namespace), cache.ConfigMaps, cancellationToken);
}
