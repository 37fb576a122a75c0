using System.Diagnostics;
using Peili.Crds;
using Peili.Kubectl.Api;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Oci;

namespace Peili.Kubectl.Loading;

/// <summary>Reads the LoadedImages of a cluster.</summary>
internal static class LoadedImages
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);

    /// <summary>Lists them by the names of their images.</summary>
    /// <exception cref="IOException">The cluster does not know the kind.</exception>
    public static async Task<IReadOnlyList<LoadedImage>> ListAsync(Installation installation, CancellationToken cancellationToken)
    {
        try
        {
            var list = await installation.Client.ListAsync(CrdKinds.LoadedImage, new ListOptions(), cancellationToken);
            return [.. list.Items.OrderBy(image => image.Spec.Image, StringComparer.Ordinal)];
        }
        catch (ApiException unknown) when (unknown.IsNotFound)
        {
            throw new IOException($"{installation.Server} has no loadedimages.peili.dev: install Peili 0.4.0 or newer", unknown);
        }
    }

    /// <summary>Finds an image by the name that pods use.</summary>
    /// <exception cref="LoadException">There is none.</exception>
    public static LoadedImage Find(IReadOnlyList<LoadedImage> images, string name) =>
        images.FirstOrDefault(image => image.Spec.Image == ImageReference.Normalize(name))
        ?? throw new LoadException($"{ImageReference.Normalize(name)} is not loaded; kubectl peili images lists the names");

    /// <summary>Waits until the operator has decided a condition for this generation or a later one, and returns the object.</summary>
    /// <exception cref="LoadException">The condition is false, the object is gone, or the time is up.</exception>
    public static async Task<LoadedImage> WaitAsync(
        Installation installation, LoadedImage image, string type, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            var current = await installation.Client.GetAsync(CrdKinds.LoadedImage, image.Key, cancellationToken)
                ?? throw new LoadException($"{image.Spec.Image} was unloaded meanwhile");
            var condition = current.Status?.ObservedGeneration >= image.Metadata.Generation ? current.Status.Find(type) : null;
            var elapsed = Stopwatch.GetElapsedTime(start);
            if (condition?.Status == "True")
            {
                return current;
            }

            if (condition?.Status == "False" || elapsed > timeout)
            {
                throw new LoadException($"{image.Spec.Image}: {Explain(condition, timeout)}");
            }

            await Task.Delay(s_poll + (elapsed / 100), cancellationToken);
        }
    }

    private static string Explain(Condition? condition, TimeSpan timeout) => condition switch
    {
        null => $"the operator has not responded within {timeout.TotalSeconds:0} s; see kubectl peili status",
        { Status: "False" } => $"{condition.Message} ({condition.Reason})",
        _ => $"not finished within {timeout.TotalSeconds:0} s: {condition.Message} ({condition.Reason})",
    };
}
