using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// The RegistryMirrors that a hook of the Helm chart created, because their definition came with the same release. The first revision does not have them, and a rollback to it
/// would give their nodes back, so Helm is told to keep them. What Helm does not do then is done here, after an upgrade or that rollback.
/// </summary>
/// <param name="client">The cluster.</param>
/// <param name="inNamespace">The release's namespace.</param>
/// <param name="name">Its name.</param>
internal sealed class HelmMirrors(ApiClient client, string inNamespace, string name)
{
    private const string Hook = "helm.sh/hook";
    private const string Policy = "helm.sh/resource-policy";
    private const string ReleaseName = "meta.helm.sh/release-name";
    private const string ReleaseNamespace = "meta.helm.sh/release-namespace";

    /// <summary>Only on what somebody applied with kubectl: a copy of one of ours, or one that is not Helm's alone any more.</summary>
    private const string AppliedByHand = "kubectl.kubernetes.io/last-applied-configuration";

    private static readonly ResourceKind<ApiObject> s_mirrors =
        ResourceKinds.Any(
            CrdKinds.Group, CrdKinds.Version, CrdKinds.RegistryMirror.Plural, CrdKinds.RegistryMirror.Kind, isNamespaced: false);

    /// <summary>
    /// Deletes those that left the values, and gives the others the spec of the values: when Helm 3 adopts one, it misses what changed.
    /// </summary>
    /// <param name="wanted">The values: specs by name.</param>
    /// <param name="isRollback">True after a rollback to the revision whose hook created them. Missing ones are created again.</param>
    /// <param name="output">Gets a line for each change.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task SyncAsync(JsonObject wanted, bool isRollback, TextWriter output, CancellationToken cancellationToken)
    {
        var mirrors = (await client.ListAsync(s_mirrors, new ListOptions(), cancellationToken)).Items.Select(mirror => mirror.Metadata)
            .ToList();
        var missing = wanted.Select(entry => entry.Key).Where(key => isRollback && !mirrors.Exists(mirror => mirror.Name == key))
            .Select(key => new ObjectMeta
            {
                Name = key,
                Labels = new Dictionary<string, string> { ["app.kubernetes.io/managed-by"] = "Helm" },
                Annotations = new Dictionary<string, string> { [ReleaseName] = name, [ReleaseNamespace] = inNamespace },
            });
        foreach (var mirror in mirrors.Where(IsOwn).Concat(missing))
        {
            if (wanted.TryGetPropertyValue(mirror.Name!, out var spec))
            {
                await WriteAsync(mirror, spec ?? new JsonObject(), isRollback, cancellationToken);
                await output.WriteLineAsync($"RegistryMirror {mirror.Name} matches the chart's values");
            }
            else
            {
                await client.DeleteAsync(s_mirrors, new NamespacedName(null, mirror.Name!), cancellationToken);
                await output.WriteLineAsync(
                    $"deleted RegistryMirror {mirror.Name}, which is not in the values; the operator restores its nodes");
            }
        }
    }

    private async Task WriteAsync(ObjectMeta mirror, JsonNode spec, bool isRollback, CancellationToken cancellationToken)
    {
        // The hook's annotation marks one that the current revision does not contain: the next upgrade runs this command again.
        var annotations = new JsonObject { [Policy] = "keep", [Hook] = isRollback ? "post-install" : null };

        // Applied as Helm, or Helm 4 would report conflicts with the fields that change here. Helm 3 does not apply, so the spec is
        // replaced too.
        var applied = new ApiObject
        {
            Metadata = new ObjectMeta { Name = mirror.Name, Labels = mirror.Labels, Annotations = mirror.Annotations },
            Unknown = new Dictionary<string, JsonElement> { ["spec"] = JsonElement.Parse(spec.ToJsonString()) },
        };
        await client.ApplyAsync(s_mirrors, applied, "helm", cancellationToken);
        var replace = new JsonObject { ["op"] = "add", ["path"] = "/spec", ["value"] = spec.DeepClone() };
        await client.PatchAsync(s_mirrors, applied.Key, Patch.Json(new JsonArray(replace)), cancellationToken);
        var mark = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
        await client.PatchAsync(s_mirrors, applied.Key, Patch.Merge(mark), cancellationToken);
    }

    private bool IsOwn(ObjectMeta mirror) =>
        mirror.Annotations is { } annotations
        && annotations.GetValueOrDefault(ReleaseName) == name
        && annotations.GetValueOrDefault(ReleaseNamespace) == inNamespace
        && (annotations.ContainsKey(Hook) || annotations.ContainsKey(Policy))
        && !annotations.ContainsKey(AppliedByHand);
}
