namespace Peili.Operator.Features.ImageSets;

/// <summary>What a failed pull says about pulls on other nodes.</summary>
internal enum FailureKind
{
    /// <summary>They may fail too: the registry, the credentials or an admission policy is the likely cause.</summary>
    Shared,

    /// <summary>Nothing: the node is the cause, for example its disk is full.</summary>
    Node,

    /// <summary>On nodes of the same platform they fail, and may replace a working image: the image is not built for it.</summary>
    Platform,

    /// <summary>The pull delivered another digest than the set has. The tag has moved, or a peer with an older image answered.</summary>
    OtherDigest,
}
