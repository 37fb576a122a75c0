using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Features.Install;

/// <summary>Follows an installation until the nodes have their verdicts, and passes on the warnings that explain a delay.</summary>
internal sealed class RolloutWatch(Installation installation, Steps steps)
{
    private readonly HashSet<string> _warnings = new(StringComparer.Ordinal);

    /// <summary>The pods whose failed start was reported. kubelet's text can change with each attempt.</summary>
    private readonly HashSet<string> _stuckPods = new(StringComparer.Ordinal);

    /// <summary>The obstacle at the last poll; null also if that poll failed.</summary>
    private Obstacle? _obstacle;

    /// <summary>The state at the last poll; null before the operator runs.</summary>
    public Rollout? Last { get; private set; }

    /// <exception cref="TimeoutException">The rollout has stopped.</exception>
    /// <exception cref="IOException">The operator's image cannot be pulled.</exception>
    public async Task WaitForOperatorAsync(string agentImage, CancellationToken cancellationToken)
    {
        await steps.WaitAsync(token => FindPendingOperatorAsync(agentImage, token), cancellationToken, findObstacle: () => _obstacle);
        steps.Report("the operator runs");
    }

    /// <exception cref="TimeoutException">The rollout has stopped.</exception>
    public async Task WaitForAgentsAsync(string agentImage, string version, CancellationToken cancellationToken)
    {
        await steps.WaitAsync(
            async token =>
            {
                _obstacle = null;
                Last = await ReadAsync(token);
                await ReportFailedCopiesAsync(agentImage, token);
                ReportFirstStuck(Last.AgentPods, Last.StartFailures);
                if (!OwnImages.IsOwn(agentImage) && Last.AgentPods.FirstOrDefault(pod => pod.LacksImage) is { } stuck)
                {
                    Warn($"{stuck.Spec?.NodeName} cannot pull its agent: {stuck.Trouble}");
                }

                foreach (var condition in Last.Mirrors.SelectMany(mirror => mirror.Status?.Conditions ?? []))
                {
                    var isBlocking = condition is { Type: "Degraded", Status: "True", Reason: "Refused" or "ReferenceMissing" };
                    Warn(isBlocking ? condition.Message : null);
                }

                _obstacle = RolloutObstacles.Find(Last, agentImage, version, DateTimeOffset.UtcNow);
                return Last.FindPending(agentImage, version) ?? Last.FindConnecting(DateTimeOffset.UtcNow);
            },
            cancellationToken,
            onStalled: () => Warn(Last?.FindIsolatedAgent()),
            findObstacle: () => _obstacle);
    }

    /// <summary>A replica on a node that is down does not hold up the installation, as long as another one is ready.</summary>
    public static bool IsOperatorRolledOut(Deployment? deployment, IEnumerable<Pod> pods)
    {
        var lost = OperatorOverview.FindLostNodes(pods).Count;
        return deployment is { Status: { } status, Spec.Replicas: var wanted }
            && status.ObservedGeneration >= deployment.Metadata.Generation
            && status.Replicas == wanted
            && status.UpdatedReplicas == wanted
            && (status.ReadyReplicas == wanted || (status.ReadyReplicas > 0 && status.ReadyReplicas + lost >= wanted));
    }

    private async Task<string?> FindPendingOperatorAsync(string agentImage, CancellationToken cancellationToken)
    {
        _obstacle = null;
        var deployment = await installation.ReadDeploymentAsync(cancellationToken);
        var pods = await installation.ReadOperatorPodsAsync(cancellationToken);
        if (IsOperatorRolledOut(deployment, pods))
        {
            return null;
        }

        // Pods of an earlier attempt may still be there.
        var image = agentImage.Replace($"/{OwnImages.Agent}:", $"/{OwnImages.Operator}:", StringComparison.Ordinal);
        var current = pods.Where(pod => pod.Metadata.Annotations?.GetValueOrDefault(Manifests.ImageAnnotation) == image).ToList();
        foreach (var pod in current)
        {
            var cannotPull = pod.Status?.ContainerStatuses?.Any(container => container.State?.Waiting?.Reason == "ImagePullBackOff");
            if (!OwnImages.IsOwn(image) && cannotPull == true)
            {
                throw new IOException(
                    $"{pod.Spec!.NodeName} cannot pull {image} ({pod.Trouble}). Push the images there, "
                    + $"or copy them to the nodes with --images {ReleaseImages.DefaultFolder} instead of --registry");
            }

            Warn(pod.Trouble is { } trouble ? $"the pod {pod.Key.Name} does not run: {trouble}" : null);
        }

        ReportFirstStuck(current, await StartFailures.ReadAsync(installation, current, DateTimeOffset.UtcNow, cancellationToken));
        _obstacle = await FindOperatorObstacleAsync(deployment, current, cancellationToken);
        return $"the operator ({deployment?.Status?.ReadyReplicas ?? 0} of {deployment?.Status?.Replicas ?? 0} pods are ready)";
    }

    private async Task<Obstacle?> FindOperatorObstacleAsync(Deployment? deployment, List<Pod> pods, CancellationToken cancellationToken)
    {
        if (deployment?.Status?.Conditions?.FirstOrDefault(one => one is { Type: "ReplicaFailure", Status: "True" }) is { } refused)
        {
            return Obstacle.Likely($"the cluster rejects the operator's pods: {refused.Message}");
        }

        if (pods.Find(pod => pod.HasRun && PodStartup.FaultOf(pod) is not null) is { } crashing)
        {
            return Obstacle.OfFailing(crashing, $"the pod {crashing.Key} does not run: {crashing.Trouble}");
        }

        var unread = new List<string>();
        var fault = await OperatorLog.FindConnectionFaultAsync(installation, pods, unread, DateTimeOffset.UtcNow, cancellationToken);
        if (unread is [var why])
        {
            return Obstacle.Likely($"the operator runs, but has not loaded its objects from the API server. Could not read {why}");
        }

        return fault is null ? null : Obstacle.Certain($"the operator {fault}");
    }

    private async Task<Rollout> ReadAsync(CancellationToken cancellationToken)
    {
        var mirrors = await installation.ReadMirrorsAsync(cancellationToken);
        var pods = await installation.ReadAgentPodsAsync(cancellationToken);
        var nodes = await installation.Client.ListAsync(CoreKinds.Node, new ListOptions(), cancellationToken);
        var unreachable = nodes.Items.Where(node => node.IsUnreachable).Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        return new Rollout(mirrors, await installation.ReadNodesAsync(cancellationToken), pods, unreachable)
        {
            StartFailures = await StartFailures.ReadAsync(installation, pods, DateTimeOffset.UtcNow, cancellationToken),
        };
    }

    private void ReportFirstStuck(IEnumerable<Pod> pods, IReadOnlyDictionary<string, string> failures)
    {
        if (pods.FirstOrDefault(pod => failures.ContainsKey(pod.Key.Name)) is { } stuck && _stuckPods.Add(stuck.Key.Name))
        {
            Warn($"the pod {stuck.Key.Name} does not start on {stuck.Spec?.NodeName}: {failures[stuck.Key.Name]}");
        }
    }

    private async Task ReportFailedCopiesAsync(string agentImage, CancellationToken cancellationToken)
    {
        var failures = new ListOptions { FieldSelector = "involvedObject.kind=Node,reason=DeliveryFailed" };
        foreach (var failure in (await installation.Client.ListAsync(CoreKinds.Event, failures, cancellationToken)).Items)
        {
            var node = failure.Field("involvedObject").Text("name");
            var isStuck = Last!.AgentPods.Any(pod => pod.Spec?.NodeName == node && pod.LacksImage);
            var message = failure.Text("message") ?? "";
            Warn(isStuck && message.Contains(agentImage, StringComparison.Ordinal) ? $"{node}: {message}" : null);
        }
    }

    private void Warn(string? warning)
    {
        if (warning is not null && _warnings.Add(warning))
        {
            steps.Report($"warning: {warning}");
        }
    }
}
