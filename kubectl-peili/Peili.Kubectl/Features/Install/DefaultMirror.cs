using System.Text.Json.Nodes;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>The RegistryMirror <c>default</c>: created if the cluster has none, and otherwise changed only as the options say.</summary>
internal sealed class DefaultMirror(ApiClient client, InstallOptions options, IReadOnlyList<RegistryMirror> existing)
{
    private const string Name = "default";

    private bool HasChanges => options.Mode is not null || options.Socket is not null;

    /// <summary>The change, for a dry run; null for none.</summary>
    public string? Description
    {
        get
        {
            var verb = existing.Count == 0 ? "create" : "update";
            return existing.Count == 0 || HasChanges ? $"{verb} RegistryMirror {Name} with the spec {Spec().ToJsonString()}" : null;
        }
    }

    /// <exception cref="UsageException">The options are for a RegistryMirror that will not exist.</exception>
    public static async Task<DefaultMirror> ReadAsync(ApiClient client, InstallOptions options, CancellationToken cancellationToken)
    {
        var all = await OwnResources.ListAsync(client, CrdKinds.RegistryMirror, cancellationToken);
        var mirror = new DefaultMirror(client, options, [.. all.Where(item => item.Metadata.DeletionTimestamp is null)]);
        mirror.RequireDefault();
        return mirror;
    }

    /// <summary>The spec that will apply to a node of this RegistryMirror, or to a node without one.</summary>
    public RegistryMirrorSpec SpecOf(string? mirror)
    {
        var spec = existing.FirstOrDefault(item => item.Key.Name == (mirror ?? Name))?.Spec ?? new RegistryMirrorSpec();
        return options.Socket is { } socket && mirror is null or Name
            ? spec with { Containerd = spec.Containerd with { SocketPath = socket } }
            : spec;
    }

    /// <summary>Returns what is awaited; null when the RegistryMirror is written.</summary>
    public async Task<string?> TryWriteAsync(CancellationToken cancellationToken)
    {
        var key = new NamespacedName(null, Name);
        if (existing.Count > 0)
        {
            if (HasChanges)
            {
                await client.PatchAsync(CrdKinds.RegistryMirror, key, Patch.Merge(new JsonObject { ["spec"] = Spec() }), cancellationToken);
            }

            return null;
        }

        try
        {
            // An interrupted uninstall may have left one that the operator is still releasing.
            if (await client.GetAsync(CrdKinds.RegistryMirror, key, cancellationToken) is { Metadata.DeletionTimestamp: not null })
            {
                return $"the deletion of the earlier RegistryMirror {Name}";
            }

            // kubectl apply warns of an object without this annotation, and removes the fields in it that the user's file lacks.
            // So it is empty, and the socket's path stays.
            var annotations = new JsonObject { [ObjectMeta.LastApplied] = "{}" };
            await new Manifest(new JsonObject
            {
                ["apiVersion"] = CrdKinds.RegistryMirror.ApiVersion,
                ["kind"] = CrdKinds.RegistryMirror.Kind,
                ["metadata"] = new JsonObject { ["name"] = Name, ["annotations"] = annotations },
                ["spec"] = Spec(),
            }).ApplyAsync(client, cancellationToken);
            return null;
        }
        catch (ApiException exception) when (exception.IsNotFound)
        {
            return "the API server to serve RegistryMirrors";
        }
    }

    private void RequireDefault()
    {
        if (HasChanges && existing.Count > 0 && existing.All(item => item.Key.Name != Name))
        {
            throw new UsageException(
                $"--mode and --containerd-socket are for the RegistryMirror {Name}, and this cluster has only others. Edit their specs");
        }
    }

    private JsonObject Spec()
    {
        var spec = new JsonObject();
        if (options.Mode is { } mode)
        {
            spec["mode"] = mode.ToString();
        }

        if (options.Socket is { } socket)
        {
            spec["containerd"] = new JsonObject { ["socketPath"] = socket };
        }

        return spec;
    }
}
