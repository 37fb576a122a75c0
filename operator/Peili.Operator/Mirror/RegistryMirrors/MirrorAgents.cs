using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Applies and deletes the DaemonSets and the Secret of a RegistryMirror. They have no owner reference: a deletion in the foreground,
/// as by Argo CD, would remove the agents before they have restored their nodes.
/// </summary>
internal sealed class MirrorAgents(
    ClusterCache cache,
    ClusterWriter writer,
    AppliedObjects applied,
    FlavorCatalog flavors,
    OperatorPullSecrets pullSecrets,
    OperatorOptions options,
    TimeProvider time)
{
    private readonly ObservedTemplates _templates = new();

    // Servers before 1.21 refuse a field that they do not know.
    private volatile bool _hasProbeGrace = true;

    public IReadOnlyList<DaemonSet> DaemonSetsOf(string mirror) =>
        [.. cache.DaemonSets.Items.Values.Where(set => set.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) == mirror)];

    /// <summary>Applies a DaemonSet for each flavor variant, and deletes those of variants that no node has any more.</summary>
    public async Task ApplyAsync(MirrorPass pass, CancellationToken cancellationToken)
    {
        var configuration = MirrorConfiguration.Render(pass.Mirror, cache.Secrets, options.Namespace, pass.Missing);
        var needed = pass.Nodes.Where(node => node.Flavor.Verdict != FlavorVerdict.Unsupported)
            .Select(node => new FlavorVariant(node.Flavor, node.Node.LacksResolvConf)).Distinct().ToArray();

        // The installation's controller creates the account. Until then the API server would reject the pods, with a warning.
        var hasAccount = cache.ServiceAccounts.Items.Count > 0;
        if (pass.Missing.Count > 0 || !hasAccount)
        {
            pass.WantedDaemonSets = needed.Length;
            return;
        }

        string? configurationHash = null;
        if (configuration is not null)
        {
            await applied.KeepAsync(Kinds.Secret, configuration, cache.Secrets, cancellationToken);
            configurationHash = AppliedObjects.HashOf(configuration["data"]!.AsObject());
        }

        if (await TryApplyDaemonSetsAsync(pass, needed, configurationHash, cancellationToken))
        {
            await DeleteUnusedAsync(pass.Name, needed, cancellationToken);
            pass.WantedDaemonSets = needed.Length;
            if (configuration is null)
            {
                await DeleteUnusedConfigurationAsync(pass, cancellationToken);
            }
        }
    }

    /// <summary>Deletes everything that was created for a RegistryMirror. Returns false while a node still has its label.</summary>
    public async Task<bool> TryRemoveAsync(string mirror, CancellationToken cancellationToken)
    {
        if (cache.Nodes.Items.Values.Any(node => node.Mirror == mirror))
        {
            return false;
        }

        foreach (var set in DaemonSetsOf(mirror))
        {
            await writer.DeleteAsync(Kinds.DaemonSet, set.Key, cancellationToken);
        }

        var configuration = new NamespacedName(options.Namespace, MirrorConfiguration.NameOf(mirror));
        await writer.DeleteAsync(Kinds.Secret, configuration, cancellationToken);

        // The pods with a flavor belong to the DaemonSets.
        var ownPods = cache.Pods.Items.Values.Where(pod => pod.Metadata.Labels is { } labels
            && labels.GetValueOrDefault(Node.MirrorLabel) == mirror && !labels.ContainsKey(Node.FlavorLabel));
        foreach (var pod in ownPods)
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }

        return true;
    }

    /// <summary>Returns false if a DaemonSet was rejected. The others are applied nevertheless.</summary>
    private async Task<bool> TryApplyDaemonSetsAsync(
        MirrorPass pass, FlavorVariant[] needed, string? configurationHash, CancellationToken cancellationToken)
    {
        // Once agents have mirrored, one that inspects may inherit their changes, and needs the node's state to revert them.
        var keepsStateInPods = pass.Mirror.Spec.Mode == MirrorMode.Inspect && !MayHaveMirrored();
        var areAllApplied = true;
        foreach (var variant in needed)
        {
            areAllApplied &= await pass.TryAsync((_, token) => ApplyVariantAsync(variant, token), cancellationToken);
        }

        return areAllApplied;

        async Task ApplyVariantAsync(FlavorVariant variant, CancellationToken token)
        {
            var hasPki = pass.Nodes.Any(node => node.Flavor.Name == variant.Flavor.Name && NodeFolders.HasPki(node.Node));
            var rendered = AgentDaemonSet.Render(
                pass.Mirror, variant.Flavor, flavors.Unknown, pass.AgentImage, options.Namespace, configurationHash, pass.Bootstrap, hasPki,
                variant.LacksResolvConf);
            await pullSecrets.LendAsync(rendered["spec"]!["template"]!, token);
            if (keepsStateInPods)
            {
                AgentDaemonSet.KeepStateInPod(rendered);
            }

            var key = new NamespacedName(options.Namespace, AgentDaemonSet.NameOf(pass.Name, variant.Name));
            if (cache.DaemonSets.Items.GetValueOrDefault(key) is { Status: { } status } existing)
            {
                _templates.Track(existing);
                DownNodes.Exempt(rendered, pass, variant.Name, status.DesiredNumberScheduled, time.GetUtcNow());
            }

            var pods = pass.AgentPods.Where(pod => pod.Metadata.Labels![Node.FlavorLabel] == variant.Name);
            OffSwitch.Apply(rendered, pass.Mirror.Spec, pods);
            var set = await ApplyDaemonSetAsync(rendered, token);
            pass.Applied[set.Key] = _templates.Track(set);
        }
    }

    /// <summary>The last DaemonSet of a pool that has lost its nodes can be deleted before the next pool has one.</summary>
    private bool MayHaveMirrored() => cache.DaemonSets.Items.Count > 0
        ? cache.DaemonSets.Items.Values.Any(set => set.Metadata.Annotations?.ContainsKey(DaemonSet.StateInPod) != true)
        : cache.Statuses.Items.Values.Any(node => node.Status?.Agent is not null);

    private async Task<DaemonSet> ApplyDaemonSetAsync(JsonObject rendered, CancellationToken cancellationToken)
    {
        if (_hasProbeGrace)
        {
            try
            {
                return await applied.KeepAsync(Kinds.DaemonSet, rendered, cache.DaemonSets, cancellationToken);
            }
            catch (ApiException refused) when (refused.Message.Contains(AgentDaemonSet.ProbeGrace, StringComparison.Ordinal))
            {
                _hasProbeGrace = false;
            }
        }

        AgentDaemonSet.LeaveOutProbeGrace(rendered);
        return await applied.KeepAsync(Kinds.DaemonSet, rendered, cache.DaemonSets, cancellationToken);
    }

    /// <summary>The Secret has the credentials of former additional mirrors. It stays only while an agent may need it to start.</summary>
    private async Task DeleteUnusedConfigurationAsync(MirrorPass pass, CancellationToken cancellationToken)
    {
        var key = new NamespacedName(options.Namespace, MirrorConfiguration.NameOf(pass.Name));
        var isOurs = cache.Secrets.Items.GetValueOrDefault(key)?.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) == pass.Name;
        var hasOldTemplate = DaemonSetsOf(pass.Name).Any(set => !pass.Applied.ContainsKey(set.Key));
        var isMounted = pass.AgentPods.Any(pod =>
            pod.Metadata.DeletionTimestamp is null && pod.Metadata.Annotations?.ContainsKey(MirrorConfiguration.HashAnnotation) == true);
        if (isOurs && !hasOldTemplate && !isMounted)
        {
            await writer.DeleteAsync(Kinds.Secret, key, cancellationToken);
        }
    }

    /// <summary>A DaemonSet stays until the last node of its variant is released, and loses its label.</summary>
    private async Task DeleteUnusedAsync(string mirror, FlavorVariant[] needed, CancellationToken cancellationToken)
    {
        var names = needed.Select(variant => AgentDaemonSet.NameOf(mirror, variant.Name)).ToHashSet(StringComparer.Ordinal);
        foreach (var set in DaemonSetsOf(mirror).Where(set => !names.Contains(set.Key.Name)))
        {
            var variant = set.Metadata.Labels?.GetValueOrDefault(Node.FlavorLabel);
            if (!cache.Nodes.Items.Values.Any(node => node.Mirror == mirror && node.FlavorVariant == variant))
            {
                await writer.DeleteAsync(Kinds.DaemonSet, set.Key, cancellationToken);
            }
        }
    }
}
