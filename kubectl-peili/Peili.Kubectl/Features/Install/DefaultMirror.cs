using System.Text.Json.Nodes;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>The RegistryMirror <c>default</c>: created if the cluster has none, and otherwise changed only as the options say.</summary>
/// <remarks>Pod labels go into every RegistryMirror.</remarks>
internal sealed class DefaultMirror(ApiClient client, InstallOptions options, PodLabels labels, IReadOnlyList<RegistryMirror> existing)
{
    private const string Name = "default";

    private bool HasChanges => options.Mode is not null || options.Socket is not null;

    /// <summary>The changes, for a dry run.</summary>
    public IEnumerable<string> DescribeChanges()
    {
        if (existing.Count == 0)
        {
            return [$"create RegistryMirror {Name} with the spec {NewSpec().ToJsonString()}"];
        }

        return ListPatches().Select(patch => $"update RegistryMirror {patch.Name} with the spec {patch.Spec.ToJsonString()}")
            .DefaultIfEmpty("leave the RegistryMirrors as they are");
    }

    /// <exception cref="UsageException">The options are for a RegistryMirror that will not exist.</exception>
    public static async Task<DefaultMirror> ReadAsync(
        ApiClient client, InstallOptions options, PodLabels labels, CancellationToken cancellationToken)
    {
        var all = await OwnResources.ListAsync(client, CrdKinds.RegistryMirror, cancellationToken);
        var mirror = new DefaultMirror(client, options, labels, [.. all.Where(item => item.Metadata.DeletionTimestamp is null)]);
        mirror.RequireDefault();
        return mirror;
    }

    /// <summary>The spec that will apply to a node of this RegistryMirror, or to a node without one.</summary>
    public RegistryMirrorSpec SpecOf(string? mirror)
    {
        var spec = existing.FirstOrDefault(item => item.Key.Name == (mirror ?? Name))?.Spec ?? new RegistryMirrorSpec();
        spec = spec with { Agent = labels.AddTo(spec.Agent) };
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
            foreach (var (name, spec) in ListPatches())
            {
                var patch = Patch.Merge(new JsonObject { ["spec"] = spec });
                await client.PatchAsync(CrdKinds.RegistryMirror, new NamespacedName(null, name), patch, cancellationToken);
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
                ["spec"] = NewSpec(),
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

    private IEnumerable<(string Name, JsonObject Spec)> ListPatches()
    {
        foreach (var name in existing.Select(mirror => mirror.Key.Name))
        {
            var spec = name == Name ? Spec() : [];
            if (labels.AreRequested)
            {
                spec["agent"] = labels.ToAgentPatch();
            }

            if (spec.Count > 0)
            {
                yield return (name, spec);
            }
        }
    }

    private JsonObject NewSpec()
    {
        var spec = Spec();
        if (labels.Current.Count > 0)
        {
            var entries = labels.Current.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value));
            spec["agent"] = new JsonObject { ["labels"] = new JsonObject(entries) };
        }

        return spec;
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
