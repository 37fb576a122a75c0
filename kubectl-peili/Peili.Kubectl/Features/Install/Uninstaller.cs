using Peili.Crds;
using Peili.Delivery;
using Peili.Delivery.Pipes;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>Removes Peili in an order that restores the nodes. After an interruption it goes on where it ended.</summary>
internal sealed class Uninstaller(Installation installation, Steps steps)
{
    /// <summary>The core kinds that the operator creates in its namespace.</summary>
    private static readonly string[] s_operatorKinds = ["Pod", "Secret", "ConfigMap", "Service", "ServiceAccount"];

    private readonly ApiClient _client = installation.Client;

    /// <summary>Returns false if a node keeps Peili's images.</summary>
    /// <exception cref="IOException">Helm manages the installation, no operator can restore the nodes, or the user declines.</exception>
    public async Task<bool> RunAsync(bool isDryRun, bool isConfirmed, CancellationToken cancellationToken)
    {
        steps.Progress.Say($"querying {installation.Server}");
        var manifests = Manifests.For((await _client.GetVersionAsync(cancellationToken)).GitVersion, installation.Namespace);
        var hasOperator = await Ownership.CheckAsync(installation, "uninstall", cancellationToken);
        if (!hasOperator && (await OwnResources.ListAsync(_client, CrdKinds.RegistryMirror, cancellationToken)).Count > 0)
        {
            throw new IOException("the operator is gone, and only it can restore the nodes: run kubectl peili install, then uninstall");
        }

        await WarnOfLossAsync(asks: !isDryRun && !isConfirmed, cancellationToken);
        foreach (var line in DropInWarning.Of((await _client.ListAsync(CoreKinds.Node, new ListOptions(), cancellationToken)).Items))
        {
            steps.Report(line);
        }

        // RegistryMirrors go last: their agents undo what the other resources did on the nodes.
        var kinds = OwnResources.KindsOf(manifests).Where(kind => kind.Kind != CrdKinds.NodeMirrorStatus.Kind)
            .OrderBy(kind => kind.Kind == CrdKinds.RegistryMirror.Kind).ToList();
        var space = new InstallNamespace(_client, manifests, steps);
        List<Manifest> objects =
            [.. manifests.Where(manifest => manifest.Kind.Kind != "Namespace").Reverse(), .. Manifests.Optional(installation.Namespace)];
        if (isDryRun)
        {
            await ShowPlanAsync(kinds, objects, space, cancellationToken);
            return true;
        }

        foreach (var kind in kinds)
        {
            await steps.WaitAsync(token => DeleteAllAsync(kind, token), cancellationToken);
        }

        var areRestored = await ReportUnrestoredNodesAsync(cancellationToken);
        await _client.DeleteAsync(
            Kinds.Deployment, new NamespacedName(installation.Namespace, Installation.OperatorName), cancellationToken);
        await steps.WaitAsync(FindRunningPodAsync, cancellationToken);
        var labels = await PodLabels.ReadAsync(_client, manifests, requested: null, cancellationToken);
        var isComplete = await RemoveImagesAsync(space, labels, cancellationToken);

        steps.Progress.Say("deleting the manifests");
        foreach (var manifest in objects)
        {
            await _client.DeleteAsync(manifest.Kind, manifest.Key, cancellationToken);
        }

        await DeleteOperatorObjectsAsync(cancellationToken);
        await space.DeleteIfOwnAsync(cancellationToken);
        await space.RemoveAddedLabelsAsync(cancellationToken);
        await steps.WaitAsync(token => FindRemainingAsync(objects, token), cancellationToken);
        steps.Report($"Peili is removed from {installation.Server}");
        if (!areRestored || !isComplete)
        {
            steps.Report("To clean the nodes above without a login: when they are up, run kubectl peili install, then uninstall");
        }

        return isComplete;
    }

    private async Task WarnOfLossAsync(bool asks, CancellationToken cancellationToken)
    {
        var warning = await LossWarning.ReadAsync(_client, cancellationToken);
        foreach (var line in warning)
        {
            steps.Report(line);
        }

        if (warning.Count > 0 && asks)
        {
            steps.Progress.Hide();
            await LossWarning.ConfirmAsync(warning, cancellationToken);
        }
    }

    private async Task<string?> DeleteAllAsync(ResourceKind<ApiObject> kind, CancellationToken cancellationToken)
    {
        var items = await OwnResources.ListAsync(_client, kind, cancellationToken);
        foreach (var item in items.Where(item => item.Metadata.DeletionTimestamp is null))
        {
            await _client.DeleteAsync(kind, item.Key, cancellationToken);
            steps.Report($"deleting {kind.Kind} {item.Key}");
        }

        if (items.Count == 0)
        {
            return null;
        }

        var nodes = await OwnResources.ListAsync(_client, CrdKinds.NodeMirrorStatus, cancellationToken);
        if (kind.Kind != CrdKinds.RegistryMirror.Kind || nodes.Count == 0)
        {
            return $"the operator to release {kind.Kind} {items[0].Key}";
        }

        return $"the operator to restore {NameList.Join([.. nodes.Select(node => node.Key.Name)])} (a silent agent gets two minutes)";
    }

    /// <summary>Returns false if the operator has not reached a node.</summary>
    private async Task<bool> ReportUnrestoredNodesAsync(CancellationToken cancellationToken)
    {
        // The events of an earlier installation can still exist.
        var installedAt = (await installation.ReadDeploymentAsync(cancellationToken))?.Metadata.CreationTimestamp;
        var areRestored = true;
        var warnings = new ListOptions { FieldSelector = "involvedObject.kind=Node,type=Warning" };
        foreach (var warning in (await _client.ListAsync(CoreKinds.Event, warnings, cancellationToken)).Items)
        {
            var reason = $"{warning.Field("reason")}";
            var isOutdated = warning.Metadata.CreationTimestamp < installedAt;
            if (reason is "NotReleased" or "HostsLeft" && !isOutdated)
            {
                steps.Report($"warning: {warning.Field("involvedObject").Text("name")}: {warning.Field("message")}");
                areRestored &= reason != "NotReleased";
            }
        }

        return areRestored;
    }

    /// <summary>Pods of a node that is down never end.</summary>
    private async Task<string?> FindRunningPodAsync(CancellationToken cancellationToken)
    {
        var pods =
            (await installation.ReadOperatorPodsAsync(cancellationToken)).Concat(await installation.ReadAgentPodsAsync(cancellationToken));
        var reachable = await StrandedPods.ListReachableNodesAsync(_client, cancellationToken);
        var running = pods.Count(pod => reachable.Contains(pod.Spec?.NodeName ?? ""));
        return running > 0 ? $"{running} pods to end" : null;
    }

    private async Task<List<PipeTarget>> FindImageHoldersAsync(CancellationToken cancellationToken) =>
    [
        .. from node in (await _client.ListAsync(CoreKinds.Node, new ListOptions(), cancellationToken)).Items
           let socket = node.Metadata.Annotations?.GetValueOrDefault(OwnImages.SocketAnnotation)
           where socket is not null
           select new PipeTarget(installation.Namespace, Installer.PipeOwner, node, socket),
    ];

    private async Task<bool> RemoveImagesAsync(InstallNamespace space, PodLabels labels, CancellationToken cancellationToken)
    {
        var holders = (await FindImageHoldersAsync(cancellationToken)).ConvertAll(node => node with { Agent = labels.AddTo(node.Agent) });
        if (holders.Count == 0)
        {
            return true;
        }

        // Somebody may have deleted the manifests by hand.
        await space.PrepareAsync(cancellationToken);
        var isComplete = await ImageRemoval.RunAsync(_client, holders, steps, cancellationToken);
        steps.Report(isComplete ? $"removed the images from {holders.Count} nodes" : "some nodes keep the images");
        return isComplete;
    }

    /// <summary>A namespace that existed before Peili stays, so its deletion cannot be relied on.</summary>
    private async Task DeleteOperatorObjectsAsync(CancellationToken cancellationToken)
    {
        var own = OwnResources.In(installation.Namespace);
        foreach (var name in s_operatorKinds)
        {
            var kind = ResourceKinds.Any("", "v1", $"{name.ToLowerInvariant()}s", name, isNamespaced: true);
            foreach (var item in (await _client.ListAsync(kind, own, cancellationToken)).Items)
            {
                await _client.DeleteAsync(kind, item.Key, cancellationToken);
            }
        }

        await StrandedPods.DeleteAsync(_client, installation.Namespace, cancellationToken);
        await _client.DeleteAsync(
            Lease.ResourceKind, new NamespacedName(installation.Namespace, Installation.OperatorName), cancellationToken);
    }

    private async Task<string?> FindRemainingAsync(List<Manifest> objects, CancellationToken cancellationToken)
    {
        foreach (var manifest in objects)
        {
            if (await _client.GetAsync(manifest.Kind, manifest.Key, cancellationToken) is not null)
            {
                return $"the deletion of {manifest}";
            }
        }

        return null;
    }

    private async Task ShowPlanAsync(
        List<ResourceKind<ApiObject>> kinds, List<Manifest> objects, InstallNamespace space, CancellationToken cancellationToken)
    {
        foreach (var kind in kinds)
        {
            foreach (var item in await OwnResources.ListAsync(_client, kind, cancellationToken))
            {
                steps.Report($"would delete {kind.Kind} {item.Key}");
            }
        }

        steps.Report($"would remove the images from {(await FindImageHoldersAsync(cancellationToken)).Count} nodes");
        foreach (var manifest in objects)
        {
            if (await _client.GetAsync(manifest.Kind, manifest.Key, cancellationToken) is not null)
            {
                steps.Report($"would delete {manifest}");
            }
        }

        if (await space.IsOwnAsync(cancellationToken))
        {
            steps.Report($"would delete Namespace {installation.Namespace}, with everything in it");
        }
    }
}
