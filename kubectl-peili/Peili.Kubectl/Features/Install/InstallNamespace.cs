using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>
/// The installation's namespace. One that existed before Peili only gets the labels of Pod Security, until Peili is removed.
/// </summary>
internal sealed class InstallNamespace(ApiClient client, IEnumerable<Manifest> manifests, Steps steps)
{
    private const string NameLabel = "app.kubernetes.io/name";

    /// <summary>Lists the labels that Peili has added, separated by commas.</summary>
    private const string AddedAnnotation = "peili.dev/added-labels";

    private readonly Manifest _manifest = manifests.Single(manifest => manifest.Kind.Kind == "Namespace");
    private bool _isCreated;

    public Task<ApiObject?> ReadAsync(CancellationToken cancellationToken) =>
        client.GetAsync(_manifest.Kind, _manifest.Key, cancellationToken);

    /// <summary>Returns true if the namespace exists and admits privileged pods by its own label.</summary>
    /// <exception cref="IOException">Its label forbids them. That is somebody's decision, so it is not overwritten.</exception>
    public async Task<bool> CheckAsync(CancellationToken cancellationToken)
    {
        var level = (await ReadAsync(cancellationToken))?.Metadata.Labels?.GetValueOrDefault(PodSecurity.Enforce);
        return level is null or PodSecurity.Privileged
            ? level is not null
            : throw new IOException(
                $"Pod Security enforces {level} in the namespace {_manifest.Key}, and agents need {PodSecurity.Privileged}. To allow that: "
                + $"kubectl label namespace {_manifest.Key} {PodSecurity.Enforce}={PodSecurity.Privileged} --overwrite");
    }

    /// <summary>Creates the namespace, or adds the labels of Pod Security that it lacks.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        await WaitWhileTerminatingAsync(cancellationToken);
        if (await ReadAsync(cancellationToken) is not { } existing)
        {
            _isCreated = true;
            await _manifest.ApplyAsync(client, cancellationToken);
            return;
        }

        string[] lacking =
        [
            .. _manifest.Json["metadata"]!["labels"]!.AsObject().Select(label => label.Key)
                .Where(key => key.StartsWith("pod-security.", StringComparison.Ordinal))
                .Where(key => existing.Metadata.Labels?.ContainsKey(key) != true),
        ];
        var added = string.Join(',', AddedLabelsOf(existing).Union(lacking, StringComparer.Ordinal));
        await PatchAsync(lacking, PodSecurity.Privileged, added, cancellationToken);
    }

    /// <summary>Undoes <see cref="PrepareAsync"/>.</summary>
    public Task RestoreAsync(CancellationToken cancellationToken) =>
        _isCreated ? DeleteIfOwnAsync(cancellationToken) : RemoveAddedLabelsAsync(cancellationToken);

    /// <summary>Ends the admission of privileged pods in a namespace that existed before Peili.</summary>
    public async Task RemoveAddedLabelsAsync(CancellationToken cancellationToken)
    {
        var existing = await ReadAsync(cancellationToken);

        // Somebody may have chosen another level since.
        var labels = AddedLabelsOf(existing).Where(key => existing?.Metadata.Labels?.GetValueOrDefault(key) == PodSecurity.Privileged);
        await PatchAsync([.. labels], level: null, added: null, cancellationToken);
    }

    public async Task<bool> IsOwnAsync(CancellationToken cancellationToken) =>
        (await ReadAsync(cancellationToken))?.Metadata.Labels?.GetValueOrDefault(NameLabel) == "peili";

    /// <summary>Deletes the namespace if Peili's manifests created it, and waits until it is gone.</summary>
    public async Task DeleteIfOwnAsync(CancellationToken cancellationToken)
    {
        await WaitWhileTerminatingAsync(cancellationToken);
        if (await IsOwnAsync(cancellationToken))
        {
            await client.DeleteAsync(_manifest.Kind, _manifest.Key, cancellationToken);
            await WaitWhileTerminatingAsync(cancellationToken);
        }
    }

    private static string[] AddedLabelsOf(ApiObject? space) =>
        space?.Metadata.Annotations?.GetValueOrDefault(AddedAnnotation)?.Split(',') ?? [];

    private Task WaitWhileTerminatingAsync(CancellationToken cancellationToken) => steps.WaitAsync(FindDeletionAsync, cancellationToken);

    private async Task<string?> FindDeletionAsync(CancellationToken cancellationToken)
    {
        if ((await ReadAsync(cancellationToken))?.Metadata.DeletionTimestamp is null)
        {
            return null;
        }

        // A node can go down at any time during the wait.
        await StrandedPods.DeleteAsync(client, _manifest.Key.Name, cancellationToken);
        return $"the deletion of {_manifest}";
    }

    private async Task PatchAsync(string[] labels, string? level, string? added, CancellationToken cancellationToken)
    {
        if (labels.Length > 0)
        {
            var metadata = new JsonObject
            {
                ["labels"] = new JsonObject(labels.Select(key => KeyValuePair.Create(key, (JsonNode?)level))),
                ["annotations"] = new JsonObject { [AddedAnnotation] = added },
            };
            var patch = Patch.Merge(new JsonObject { ["metadata"] = metadata });
            await client.PatchAsync(_manifest.Kind, _manifest.Key, patch, cancellationToken);
        }
    }
}
