using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Features.Install;

/// <summary>Finds the <c>--registry</c> of an earlier run. The operator's image has it, whichever version installed that.</summary>
internal static class InstalledRegistry
{
    /// <summary>Returns null if the plugin has not installed Peili, or has copied the images.</summary>
    public static async Task<string?> FindAsync(Installation installation, CancellationToken cancellationToken)
    {
        var deployment = await installation.ReadDeploymentAsync(cancellationToken);
        if (deployment is not { Spec.Template: { } template } || !IsAppliedByPlugin(deployment))
        {
            return null;
        }

        var image = template.Field("spec").Items("containers").FirstOrDefault().Text("image");
        var pods = await installation.ReadOperatorPodsAsync(cancellationToken);
        var updated = pods.Where(pod => ImageOf(pod) == image).ToList();

        // After a run with a mistyped registry, only the former pods have the source that works.
        if (updated.Exists(pod => pod.LacksImage) && !updated.Exists(pod => pod.HasRun))
        {
            image = pods.Where(pod => pod.IsReady || pod.HasRun).Select(ImageOf).FirstOrDefault();
        }

        return image is null || OwnImages.IsOwn(image) ? null : RegistryOf(image);
    }

    private static bool IsAppliedByPlugin(Deployment deployment) =>
        deployment.Metadata.Unknown is { } fields && fields.TryGetValue("managedFields", out var entries)
        && entries.EnumerateArray().Any(entry => entry.Text("manager") == Installation.FieldManager);

    /// <summary>Admission may have rewritten the image of the container.</summary>
    private static string? ImageOf(Pod pod) =>
        pod.Metadata.Annotations?.GetValueOrDefault(Manifests.ImageAnnotation)
        ?? (pod.Spec?.Containers is [var first, ..] ? first.Image : null);

    private static string? RegistryOf(string image)
    {
        var end = image.LastIndexOf($"/{OwnImages.Operator}:", StringComparison.Ordinal);
        var registry = end > 0 ? image[..end] : null;
        return PlaceholderRegistries.All.Contains(registry) ? null : registry;
    }
}
