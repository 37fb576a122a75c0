using System.Diagnostics;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Archives;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Reads, stamps and deletes the LoadedImages of a cluster.</summary>
internal static class LoadedImages
{
    private const int MaxDeleteAttempts = 5;

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_cacheLag = TimeSpan.FromSeconds(5);

    /// <summary>Lists them by the names of their images.</summary>
    /// <exception cref="IOException">The cluster does not know the kind.</exception>
    public static async Task<IReadOnlyList<LoadedImage>> ListAsync(Installation installation, CancellationToken cancellationToken)
    {
        var images = await installation.ReadLoadedImagesAsync(cancellationToken);
        return [.. images.OrderBy(image => image.Spec.Image, StringComparer.Ordinal)];
    }

    /// <summary>Finds an image by the name that pods use.</summary>
    /// <exception cref="LoadException">There is none.</exception>
    public static LoadedImage Find(IReadOnlyList<LoadedImage> images, string name) =>
        images.FirstOrDefault(image => image.Spec.Image == ImageReference.Normalize(name))
        ?? throw new LoadException($"{ImageReference.Normalize(name)} is not loaded; kubectl peili images lists the names");

    /// <exception cref="LoadException">The content has no valid digest.</exception>
    public static Descriptor TargetOf(LoadedContent content) => new(content.MediaType, ParseDigest(content.Digest), content.TargetSize);

    /// <summary>Walks to the manifests that are loaded. An index may list further ones.</summary>
    public static Task<IReadOnlyList<ImageManifest>> FindManifestsAsync(
        LoadedContent content, Func<Descriptor, Task<ManifestDocument>> read)
    {
        var loaded = content.Manifests.Append(content.Digest).Select(ParseDigest).ToHashSet();
        return ImageWalk.FindManifestsAsync(TargetOf(content), null, async blob => loaded.Contains(blob.Digest) ? await read(blob) : null);
    }

    /// <summary>Returns true if the operator has confirmed the current content and its copies.</summary>
    public static bool IsReady(LoadedImage image) =>
        image.Status?.ObservedGeneration >= image.Metadata.Generation && image.Status.Find(LoadedImageStatus.Ready)?.Status == "True";

    /// <summary>Waits until the operator has decided a condition for this generation or a later one, and returns the object.</summary>
    /// <param name="installation">The cluster.</param>
    /// <param name="image">The object as it was written.</param>
    /// <param name="type">The condition.</param>
    /// <param name="start">The timestamp from which the timeout counts.</param>
    /// <param name="timeout">The longest wait.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="LoadException">The condition is false, the object is gone, or the time is up.</exception>
    public static async Task<LoadedImage> WaitAsync(
        Installation installation, LoadedImage image, string type, long start, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var firstPoll = Stopwatch.GetTimestamp();
        while (true)
        {
            var current = await installation.Client.GetAsync(CrdKinds.LoadedImage, image.Key, cancellationToken)
                ?? throw new LoadException($"{image.Spec.Image} was unloaded meanwhile");
            if (type == LoadedImageStatus.Uploading && current.Spec.Upload?.TokenDigest != image.Spec.Upload?.TokenDigest)
            {
                throw new LoadException($"{image.Spec.Image} was loaded by somebody else meanwhile");
            }

            var condition = current.Status?.ObservedGeneration >= image.Metadata.Generation ? current.Status.Find(type) : null;
            var elapsed = Stopwatch.GetElapsedTime(start);
            if (condition?.Status == "True")
            {
                return current;
            }

            // The plugin has seen the prefix or made room, which the operator may see a moment later.
            var mayLag = condition?.Reason is "NameNotAllowed" or "OverBudget" && elapsed < s_cacheLag;
            if ((condition?.Status == "False" && !mayLag) || elapsed > timeout)
            {
                throw new LoadException($"{image.Spec.Image}: {Explain(condition, timeout)}")
                {
                    Reason = condition?.Reason,
                    IsOperatorSilent = condition is null,
                };
            }

            await Task.Delay(s_poll + (Stopwatch.GetElapsedTime(firstPoll) / 50), cancellationToken);
        }
    }

    /// <summary>Records the time of a load that needs no upload. Returns the object as it is now; null if it is gone.</summary>
    public static Task<LoadedImage?> StampAsync(ApiClient client, LoadedImage image, CancellationToken cancellationToken)
    {
        var annotations = new JsonObject { [LoadedImage.LoadedAtAnnotation] = LoadedImage.FormatLoadedAt(DateTimeOffset.UtcNow) };
        var patch = Patch.Merge(new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } });
        return client.PatchAsync(CrdKinds.LoadedImage, image.Key, patch, cancellationToken);
    }

    /// <summary>Deletes an image unless it has changed since it was listed so that it is wanted again. Returns false if it stays.</summary>
    public static async Task<bool> TryDeleteAsync(
        ApiClient client, LoadedImage image, Func<LoadedImage, bool> isUnwanted, CancellationToken cancellationToken)
    {
        var current = image;
        for (var attempt = 0; attempt < MaxDeleteAttempts && isUnwanted(current); attempt++)
        {
            try
            {
                await client.DeleteAsync(CrdKinds.LoadedImage, image.Key, cancellationToken, current.Metadata.ResourceVersion);
                return true;
            }
            catch (ApiException changed) when (changed.IsConflict)
            {
                current = await client.GetAsync(CrdKinds.LoadedImage, image.Key, cancellationToken) ?? current;
            }
        }

        return false;
    }

    private static Digest ParseDigest(string text) => Digest.ParseOrNull(text)
        ?? throw new LoadException($"spec.content of the LoadedImage has \"{ArchivePath.Printable(text)}\", which is no SHA-256 digest");

    private static string Explain(Condition? condition, TimeSpan timeout) => condition switch
    {
        null => $"the operator has not responded within {timeout.TotalSeconds:0} s; see kubectl peili status",
        { Status: "False" } => $"{condition.Message} ({condition.Reason})",
        _ => $"not finished within {timeout.TotalSeconds:0} s: {condition.Message} ({condition.Reason})",
    };
}
