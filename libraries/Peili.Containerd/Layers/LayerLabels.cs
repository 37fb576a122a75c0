using Grpc.Core;

namespace Peili.Containerd.Layers;

/// <summary>
/// Keeps layers by garbage-collection labels on their manifest. <c>discard_unpacked_layers</c> only makes a pull omit containerd's own
/// labels, and the collector follows those of any client. So the layers stay exactly as long as the image.
/// All methods throw <see cref="RpcException"/> if containerd fails.
/// </summary>
public sealed class LayerLabels(ContainerdClient client)
{
    /// <summary>The prefix of Peili's keys. The rest of a key is the layer's digest in hexadecimal.</summary>
    public const string Prefix = $"{ReferencePrefix}peili.";

    private const string ReferencePrefix = "containerd.io/gc.ref.content.";

    /// <summary>containerd sets this label together with those of the layers, before it fetches any of them.</summary>
    private const string ConfigKey = $"{ReferencePrefix}config";

    /// <summary>Reads the labels of an image manifest. Returns null if it is absent, or if containerd has not labelled it yet.</summary>
    public async Task<ManifestLabels?> ReadAsync(Digest manifest, CancellationToken cancellationToken) =>
        await client.GetContentInfoAsync(manifest, cancellationToken) is { } info && info.Labels.ContainsKey(ConfigKey)
            ? new ManifestLabels(Targets(info.Labels, areOurs: true), Targets(info.Labels, areOurs: false))
            : null;

    /// <summary>Adds and removes Peili's labels in one update. The layers need not exist yet.</summary>
    /// <returns>False if the manifest is gone.</returns>
    public async Task<bool> UpdateAsync(
        Digest manifest, IEnumerable<Digest> keep, IEnumerable<Digest> release, CancellationToken cancellationToken)
    {
        var labels = keep.Distinct().ToDictionary(KeyOf, layer => layer.ToString(), StringComparer.Ordinal);
        foreach (var layer in release)
        {
            labels[KeyOf(layer)] = "";
        }

        return labels.Count == 0 || await client.SetContentLabelsAsync(manifest, labels, cancellationToken);
    }

    /// <summary>Removes all of Peili's labels, and has containerd delete the layers that only they kept.</summary>
    /// <returns>The number of manifests that had labels.</returns>
    public async Task<int> RemoveAllAsync(CancellationToken cancellationToken)
    {
        var labelled = new List<(Digest Manifest, HashSet<Digest> Layers)>();
        await foreach (var info in client.ListContentAsync(cancellationToken))
        {
            if (Targets(info.Labels, areOurs: true) is { Count: > 0 } layers)
            {
                labelled.Add((info.Digest, layers));
            }
        }

        foreach (var (manifest, layers) in labelled)
        {
            await UpdateAsync(manifest, [], layers, cancellationToken);
        }

        if (labelled.Count > 0)
        {
            await client.CollectGarbageAsync(cancellationToken);
        }

        return labelled.Count;
    }

    private static string KeyOf(Digest layer) => Prefix + layer.Hex;

    private static HashSet<Digest> Targets(IReadOnlyDictionary<string, string> labels, bool areOurs)
    {
        var targets = new HashSet<Digest>();
        foreach (var (key, value) in labels)
        {
            if (key.StartsWith(ReferencePrefix, StringComparison.Ordinal) && key.StartsWith(Prefix, StringComparison.Ordinal) == areOurs
                && Digest.TryParse(value, out var target))
            {
                targets.Add(target);
            }
        }

        return targets;
    }
}
