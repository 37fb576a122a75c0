using Peili.Crds;
using Peili.Kubectl.Api;
using Peili.Kubectl.Loading;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Overview;

/// <summary>Finds the loaded images whose spec is not met.</summary>
internal static class LoadedImageProblems
{
    public static async Task<IReadOnlyList<Problem>> ReadAsync(Installation installation, CancellationToken cancellationToken)
    {
        try
        {
            var images = await installation.Client.ListAsync(CrdKinds.LoadedImage, new ListOptions(), cancellationToken);
            return [.. images.Items.Select(Of).OfType<Problem>()];
        }
        catch (ApiException unknown) when (unknown.IsNotFound)
        {
            // The definitions are older than 0.4.0.
            return [];
        }
    }

    /// <summary>Returns null for an image whose spec is met.</summary>
    public static Problem? Of(LoadedImage image)
    {
        if (ImagesTable.ShortfallOf(image) is not { } degraded)
        {
            return null;
        }

        var parts = degraded.Message.Split(LoadedImageStatus.RemedySeparator, 2);
        var remedy = parts.ElementAtOrDefault(1) ?? "";
        return new Problem(ImagesTable.HasProblem(image), $"Loaded image {image.Spec.Image}, {degraded.Reason}: {parts[0]}", remedy);
    }
}
