using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Makes the RegistryMirrors of a release match its values where Helm cannot. The chart's _mirrors.tpl has the reasons.</summary>
/// <param name="client">The cluster.</param>
/// <param name="values">The values of the new revision.</param>
/// <param name="output">Gets a line for each change.</param>
internal sealed class HelmMirrors(ApiClient client, HelmValues values, TextWriter output)
{
    private const int MaxAttempts = 10;

    private static readonly ResourceKind<ApiObject> s_mirrors =
        ResourceKinds.Any(
            CrdKinds.Group, CrdKinds.Version, CrdKinds.RegistryMirror.Plural, CrdKinds.RegistryMirror.Kind, isNamespaced: false);

    /// <summary>Runs before an upgrade. It sets no value, because the CRD and the operator are still the old ones.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        var mirrors = await ListAsync(cancellationToken);
        foreach (var name in mirrors.Where(mirror => mirror.BelongsTo(values)).Select(mirror => mirror.Name).Where(values.Contains))
        {
            await RemoveFormerFieldsAsync(name, cancellationToken);
            await EditAsync(name, mirror => mirror.PrepareUpgrade(values.Render(name)), cancellationToken);
            await output.WriteLineAsync($"RegistryMirror {name} is prepared for the upgrade", cancellationToken);
        }
    }

    /// <summary>Runs after Helm. Updates those in the values, and deletes those that left the values.</summary>
    /// <param name="createsMirrors">True for the revision that installs the CRD, whose manifest has no RegistryMirrors.</param>
    /// <param name="cancellationToken">Cancels the requests.</param>
    public async Task SyncAsync(bool createsMirrors, CancellationToken cancellationToken)
    {
        var mirrors = await ListAsync(cancellationToken);
        foreach (var mirror in mirrors.Where(mirror => mirror.BelongsTo(values)))
        {
            if (values.Contains(mirror.Name))
            {
                await EditAsync(mirror.Name, current => Update(current, createsMirrors), cancellationToken);
                await output.WriteLineAsync($"RegistryMirror {mirror.Name} matches the chart's values", cancellationToken);
            }
            else if (mirror.IsDeletedByJob)
            {
                await client.DeleteAsync(s_mirrors, new NamespacedName(null, mirror.Name), cancellationToken);
                await output.WriteLineAsync(
                    $"deleted RegistryMirror {mirror.Name}, which is not in the values; the operator restores its nodes",
                    cancellationToken);
            }
        }

        if (createsMirrors)
        {
            foreach (var name in values.Names.Except(mirrors.Select(mirror => mirror.Name), StringComparer.Ordinal))
            {
                await CreateAsync(name, cancellationToken);
            }
        }
    }

    private static JsonObject Replace(HelmMirror mirror, string field) =>
        new() { ["op"] = "add", ["path"] = $"/{field}", ["value"] = mirror.Json[field]?.DeepClone() };

    private void Update(HelmMirror mirror, bool awaitsAdoption)
    {
        mirror.Update(values.Render(mirror.Name));
        if (awaitsAdoption)
        {
            mirror.MarkForAdoption();
        }
    }

    private async Task RemoveFormerFieldsAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await EditAsync(name, mirror => mirror.RemoveFormerFields(values.Render(name)), cancellationToken);
        }
        catch (ApiException invalid) when (invalid.StatusCode == HttpStatusCode.UnprocessableEntity)
        {
            // The spec may be valid only together with the new values.
            await output.WriteLineAsync(
                $"RegistryMirror {name} keeps its former fields until after the upgrade: {invalid.Message}",
                cancellationToken);
        }
    }

    private async Task CreateAsync(string name, CancellationToken cancellationToken)
    {
        var mirror = new HelmMirror(values.Render(name));
        mirror.MarkForAdoption();

        // Applied under Helm's name, so that Helm 4 finds its own fields in the next upgrade.
        await client.ApplyAsync(s_mirrors, mirror.Json.Deserialize(s_mirrors.TypeInfo)!, "helm", cancellationToken);
        await output.WriteLineAsync($"created RegistryMirror {name}", cancellationToken);
    }

    /// <summary>Edits in one write, so that agents never get half of a change.</summary>
    private async Task EditAsync(string name, Action<HelmMirror> edit, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var mirrors = await ListAsync(cancellationToken);
            var mirror = mirrors.Find(one => one.Name == name) ?? throw new IOException($"the RegistryMirror {name} was deleted meanwhile");
            edit(mirror);

            // The metadata has the resourceVersion, so the patch cannot undo another change.
            var patch = Patch.Json(new JsonArray(Replace(mirror, "metadata"), Replace(mirror, "spec")));
            try
            {
                await client.PatchAsync(s_mirrors, new NamespacedName(null, name), patch, cancellationToken);
                return;
            }
            catch (ApiException changed) when (changed.IsConflict && attempt < MaxAttempts)
            {
                await output.WriteLineAsync($"RegistryMirror {name} changed meanwhile, retrying", cancellationToken);
            }
        }
    }

    private async Task<List<HelmMirror>> ListAsync(CancellationToken cancellationToken)
    {
        var list = await client.ListAsync(s_mirrors, new ListOptions(), cancellationToken);
        return [.. list.Items.Select(item => new HelmMirror(JsonSerializer.SerializeToNode(item, s_mirrors.TypeInfo)!.AsObject()))];
    }
}
