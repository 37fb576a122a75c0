using Peili.Oci;

namespace Peili.TestSupport.Containerd;

/// <summary>Puts images into a containerd, as a person with a tarball does.</summary>
public static class ImageImport
{
    public static async Task ImportAsync(this ContainerdProcess containerd, TestImage image, string containerdNamespace = "k8s.io")
    {
        using var archive = new MemoryStream();
        await image.WriteArchiveAsync(archive);
        archive.Position = 0;
        await containerd.CtrAsync(containerdNamespace, archive, "images", "import", "--no-unpack", "--all-platforms", "-");
    }

    /// <summary>Imports an image with the label of a pull. Without that label, it would be open to every pod.</summary>
    public static async Task ImportAsPulledAsync(this ContainerdProcess containerd, TestImage image)
    {
        var name = ImageReference.Parse(image.Name);
        var label = $"containerd.io/distribution.source.{name.Registry}={name.Repository}";
        await containerd.ImportAsync(image);
        await containerd.CtrAsync("content", "label", $"{image.Target}", label);
    }
}
