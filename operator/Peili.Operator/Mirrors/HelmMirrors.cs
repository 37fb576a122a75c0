using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Mirrors;

/// <summary>
/// The RegistryMirrors that a hook of the Helm chart created, because their definition came with the same release. The first revision does not have them, and a rollback to it
/// would give their nodes back, so Helm is told to keep them. What Helm does not do then is done here, after an upgrade.
/// </summary>
/// <param name="client">The cluster.</param>
/// <param name="inNamespace">The release's namespace.</param>
/// <param name="name">Its name.</param>
internal sealed class HelmMirrors(ApiClient client, string inNamespace, string name)
{
    private const string Hook = "helm.sh/hook";
    private const string Policy = "helm.sh/resource-policy";

    /// <summary>Only on what somebody applied with kubectl: a copy of one of ours, or one that is not Helm's alone any more.</summary>
    private const string AppliedByHand = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>Deletes those that left the values, and gives the others the spec of the values: when Helm 3 takes one over, it misses what changed.</summary>
    /// <param name="wanted">The values: specs by name.</param>
    /// <param name="output">Gets a line for each change.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task SyncAsync(JsonObject wanted, TextWriter output, CancellationToken cancellationToken)
    {
        foreach (var mirror in (await client.ListAsync(CrdKinds.RegistryMirror, new ListOptions(), cancellationToken)).Items.Where(IsOwn))
        {
            if (wanted.TryGetPropertyValue(mirror.Key.Name, out var spec))
            {
                await client.PatchAsync(CrdKinds.RegistryMirror, mirror.Key, TakeOver(spec), cancellationToken);
                await output.WriteLineAsync($"RegistryMirror {mirror.Key.Name} has the spec of the values");
            }
            else
            {
                await client.DeleteAsync(CrdKinds.RegistryMirror, mirror.Key, cancellationToken);
                await output.WriteLineAsync($"deleted RegistryMirror {mirror.Key.Name}, which is not in the values; the operator restores its nodes");
            }
        }
    }

    private static Patch TakeOver(JsonNode? spec) => Patch.Json(new JsonArray(
        new JsonObject { ["op"] = "add", ["path"] = "/spec", ["value"] = spec?.DeepClone() ?? new JsonObject() },
        new JsonObject { ["op"] = "add", ["path"] = $"/metadata/annotations/{Policy.Replace("/", "~1", StringComparison.Ordinal)}", ["value"] = "keep" }));

    private bool IsOwn(RegistryMirror mirror) =>
        mirror.Metadata.Annotations is { } annotations
        && annotations.GetValueOrDefault("meta.helm.sh/release-name") == name
        && annotations.GetValueOrDefault("meta.helm.sh/release-namespace") == inNamespace
        && (annotations.ContainsKey(Hook) || annotations.ContainsKey(Policy))
        && !annotations.ContainsKey(AppliedByHand);
}
