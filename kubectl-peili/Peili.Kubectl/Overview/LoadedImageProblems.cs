using Peili.Crds;
using Peili.Kubectl.Api;
using Peili.Kubectl.Loading;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Overview;

/// <summary>Finds the loaded images that are lost, refused, or cannot get their copies.</summary>
internal static class LoadedImageProblems
{
    public static async Task<IReadOnlyList<Problem>> ReadAsync(Installation installation, CancellationToken cancellationToken)
    {
        try
        {
            var images = await installation.Client.ListAsync(CrdKinds.LoadedImage, new ListOptions(), cancellationToken);
            return
            [
                .. from image in images.Items.Where(ImagesTable.HasProblem)
                   let ready = image.Status!.Find(LoadedImageStatus.Ready)!
                   select new Problem(true, $"Loaded image {image.Spec.Image}, {ready.Reason}: {ready.Message}", "kubectl peili images"),
            ];
        }
        catch (ApiException unknown) when (unknown.IsNotFound)
        {
            // The definitions are older than 0.4.0.
            return [];
        }
    }
}
