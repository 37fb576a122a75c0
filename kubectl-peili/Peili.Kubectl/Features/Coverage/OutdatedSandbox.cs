using Peili.Crds;
using Peili.Oci;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>
/// Finds a sandbox image that agents serve to new nodes although the nodes use another, as after a Kubernetes upgrade. It changes no
/// verdict: user data names the served image, so a new node starts while some node holds that.
/// </summary>
internal static class OutdatedSandbox
{
    /// <summary>Returns the warning; null if one of the RegistryMirror's flavors uses the served image, or may use it.</summary>
    public static string? FindWarning(RegistryMirror mirror, IReadOnlyDictionary<AgentSet, AgentSetAnswer> answers)
    {
        var served = BootstrapImages.ParsePinned(mirror.Status?.Bootstrap?.SandboxImage ?? mirror.Spec.Bootstrap.SandboxImage);
        if (mirror.Spec.Bootstrap.Address.Length == 0 || served is null)
        {
            return null;
        }

        var used = answers.Where(entry => entry.Key.Mirror == mirror.Metadata.Name)
            .Select(entry => FindUsed(entry.Value)).OfType<ImageReference>().ToList();
        if (used.Count == 0 || used.Exists(image => MayBe(image, served)))
        {
            return null;
        }

        return $"RegistryMirror {mirror.Metadata.Name} serves the sandbox image {served} to new nodes, but the nodes that were asked use "
            + $"{Describe(used[0])}. kubelet may delete an unused image. Set spec.bootstrap.sandboxImage to the one in use, with its "
            + "digest, and put the new script of kubectl peili bootstrap into the nodes' user data.";
    }

    private static bool MayBe(ImageReference used, ImageReference served) =>
        used.HasSameRepository(served) && (used.Digest is null || used.Digest == served.Digest);

    private static string Describe(ImageReference image) =>
        image is { Tag: not null, Digest: not null } ? $"{image.QualifiedRepository}:{image.Tag} ({image})" : image.ToString();

    /// <summary>Returns the sandbox image of the agent that answered, with its digest if that is known.</summary>
    private static ImageReference? FindUsed(AgentSetAnswer answer)
    {
        var image = ImageReference.ParseOrNull(answer.SandboxImage);
        var copies = answer.Images.Values.FirstOrDefault(found => found.Image == answer.SandboxImage && found.Digest is not null);
        if (image is null || !Digest.TryParse(copies?.Digest, out var digest))
        {
            return image;
        }

        return new ImageReference(image.Registry, image.Repository, image.Tag, digest);
    }
}
