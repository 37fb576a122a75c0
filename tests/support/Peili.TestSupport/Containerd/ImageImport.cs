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
}
