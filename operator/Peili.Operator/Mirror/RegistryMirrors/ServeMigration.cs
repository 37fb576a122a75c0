using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Removes a <c>privateImages: Serve</c> that nobody chose. The CRD of 0.9.0 has that default, so the API server stores it in every
/// RegistryMirror, also after a rollback. If a choice cannot be proved, the field is removed.
/// </summary>
internal sealed class ServeMigration(ClusterWriter writer, MirrorDefinition definition, EventRecorder events)
{
    public async Task RunAsync(MirrorPass pass, CancellationToken cancellationToken)
    {
        var mirror = pass.Mirror;
        var owners = new ServeOwners(mirror);
        var isServe = mirror.Spec.PrivateImages == PrivateImages.Serve;
        var isChosen = isServe && await IsChosenAsync(mirror, owners, cancellationToken);
        var isDefault = isServe && !isChosen;
        if (!isDefault && !owners.HasCreator)
        {
            return;
        }

        // The resourceVersion keeps the patch from undoing a choice that the cache does not have yet.
        var metadata = new JsonObject { ["resourceVersion"] = mirror.Metadata.ResourceVersion };
        var patch = new JsonObject { ["metadata"] = metadata };
        if (owners.HasCreator)
        {
            metadata["managedFields"] = owners.ReleaseCreation(isChosen);
        }

        if (isDefault)
        {
            patch["spec"] = new JsonObject { ["privateImages"] = null };
        }

        var stored = await writer.PatchAsync(CrdKinds.RegistryMirror, mirror.Key, Patch.Merge(patch), cancellationToken, pass.Name);
        pass.Mirror = stored ?? mirror;
        if (isDefault)
        {
            Unset(pass);
        }
    }

    private async Task<bool> IsChosenAsync(RegistryMirror mirror, ServeOwners owners, CancellationToken cancellationToken) =>
        owners.ShowsChoice || (owners.IsFromCreation && await definition.HadNoDefaultAsync(mirror, cancellationToken));

    private void Unset(MirrorPass pass)
    {
        var mirror = pass.Mirror;
        if (mirror.Spec.PrivateImages is null)
        {
            var note = "Removed spec.privateImages: Serve, the default up to 0.9.0, because nothing shows that it was chosen. "
                + $"{mirror.Spec.EffectivePrivateImages} applies now. To choose Serve, set the field again.";
            events.Record(CrdKinds.RegistryMirror, mirror, isWarning: false, EventReasons.DefaultRemoved, "Reconcile", note);
        }
        else
        {
            // A CRD that is older than the operator restores its default. The agents must not get it.
            pass.Mirror = mirror with { Spec = mirror.Spec with { PrivateImages = null } };
        }
    }
}
