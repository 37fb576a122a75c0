using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>What the agent knows of one pull of an image that the cluster holds under that name.</summary>
/// <param name="Verdict">What the registry does with the pull's request.</param>
/// <param name="IsTag">True for a tag, false for a digest.</param>
/// <param name="Access">What the grants say of the pull's credentials.</param>
internal sealed record Evidence(RegistryVerdict Verdict, bool IsTag, Access Access)
{
    /// <summary>True if <c>publicImages</c> lists the image.</summary>
    public bool IsListed { get; init; }

    /// <summary>True if an ImageSet keeps the image although its registry has deleted it.</summary>
    public bool IsKept { get; init; }

    /// <summary>
    /// True for a kept image whose set has <c>allowUnverified</c>. No registry can give it a grant any more, so it needs none unless the
    /// grants show its repository to be private.
    /// </summary>
    public bool IsUnverified { get; init; }

    /// <summary>True if the outage is a rate limit that wrong passwords may have caused.</summary>
    public bool MayBeLockout { get; init; }

    /// <summary>True if an ImageSet is about to learn the registry's own answer for the image.</summary>
    public bool IsRegistryOnly { get; init; }
}
