namespace Peili.Crds;

/// <summary>Copying of the agent's image to nodes that cannot pull it.</summary>
public enum ImageDeliveryMode
{
    /// <summary>Nodes get the image only from its registry.</summary>
    Never,

    /// <summary>The operator copies the image from another node when a pull fails.</summary>
    OnPullFailure,
}
