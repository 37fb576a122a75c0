namespace Peili.Containerd.Cri;

/// <summary>The labels of image records that containerd's CRI plugin reads.</summary>
public static class CriLabels
{
    /// <summary>With <see cref="PinnedValue"/>, it protects an image from kubelet's garbage collection.</summary>
    public const string Pinned = "io.cri-containerd.pinned";

    /// <summary>The value of <see cref="Pinned"/>.</summary>
    public const string PinnedValue = "pinned";

    /// <summary>With <see cref="ManagedValue"/>, it marks an image that kubelet can use.</summary>
    public const string Managed = "io.cri-containerd.image";

    /// <summary>The value of <see cref="Managed"/>.</summary>
    public const string ManagedValue = "managed";
}
