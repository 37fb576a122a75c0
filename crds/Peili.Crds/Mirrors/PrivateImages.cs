namespace Peili.Crds;

/// <summary>How images that need credentials are handled while their registry does not respond.</summary>
public enum PrivateImages
{
    /// <summary>Nodes serve every image that they store to every pod.</summary>
    Serve,

    /// <summary>Nodes serve only the images in publicImages.</summary>
    Refuse,

    /// <summary>Nodes serve an image to credentials that its registry has accepted, and a public image to every pod.</summary>
    Verified,
}
