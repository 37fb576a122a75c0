namespace Peili.NodeAgent.Common.Protocol;

/// <summary>What becomes of images that need credentials while their registry does not answer (<c>--private-images</c>).</summary>
internal enum PrivateImages
{
    /// <summary>The cluster gives them to everybody.</summary>
    Serve,

    /// <summary>Nobody gets them, nor any other image that is not said to be public: no node can tell them apart.</summary>
    Refuse,

    /// <summary>Credentials with a grant get them. Public images need no list.</summary>
    Verified,
}
