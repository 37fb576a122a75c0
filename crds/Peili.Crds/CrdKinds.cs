using Peili.Kubernetes.Rest;

namespace Peili.Crds;

/// <summary>The kinds of the group peili.dev, all of the whole cluster.</summary>
public static class CrdKinds
{
    /// <summary>The API group.</summary>
    public const string Group = "peili.dev";

    /// <summary>The version of all kinds.</summary>
    public const string Version = "v1alpha1";

    /// <summary>What users write.</summary>
    public static ResourceKind<RegistryMirror> RegistryMirror { get; } = ResourceKinds.Of(CrdJson.Default.RegistryMirror);

    /// <summary>What the operator writes, for each node.</summary>
    public static ResourceKind<NodeMirrorStatus> NodeMirrorStatus { get; } = ResourceKinds.Of(CrdJson.Default.NodeMirrorStatus);

    /// <summary>Images that nodes are to have; users write it.</summary>
    public static ResourceKind<ImageSet> ImageSet { get; } = ResourceKinds.Of(CrdJson.Default.ImageSet);

    /// <summary>Images that only the nodes store; <c>kubectl peili load</c> writes it.</summary>
    public static ResourceKind<LoadedImage> LoadedImage { get; } = ResourceKinds.Of(CrdJson.Default.LoadedImage);
}
