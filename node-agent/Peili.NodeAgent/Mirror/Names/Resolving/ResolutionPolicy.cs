using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>
/// Decides whether the registry or the nodes resolve an image's name, and thereby whether a pull may have the image. A pull begins with
/// that request, and fetches everything else by digest. Does no I/O. docs/outages.md has the same table.
/// </summary>
/// <param name="ResolveTags">The setting of that name.</param>
/// <param name="PrivateImages">The setting of that name.</param>
internal sealed record ResolutionPolicy(TagResolution ResolveTags, PrivateImages PrivateImages)
{
    /// <summary>Whether registries have a say; otherwise the cluster answers whatever it holds.</summary>
    public bool IsShared => ResolveTags != TagResolution.Always;

    /// <summary>Returns true if the nodes resolve the image.</summary>
    public bool NodesResolve(Evidence evidence)
    {
        if (evidence.IsRegistryOnly || (PrivateImages == PrivateImages.Refuse && !evidence.IsListed))
        {
            return false;
        }

        if (!IsShared)
        {
            return true;
        }

        if (evidence.IsTag && ResolveTags == TagResolution.Never)
        {
            return false;
        }

        var isPublic = evidence.IsListed || evidence.Access == Access.Public;
        var isGranted = isPublic || evidence is { Access: Access.Granted } or { IsUnverified: true, Access: Access.Unknown };
        var needsGrant = PrivateImages == PrivateImages.Verified;
        return evidence.Verdict switch
        {
            RegistryVerdict.Slow => isPublic && !evidence.IsTag,
            RegistryVerdict.Outage => isGranted || (!needsGrant && !evidence.MayBeLockout),

            // Many registries answer 404 to an account that may not see a repository.
            RegistryVerdict.Missing => evidence.IsKept && (isGranted || (!needsGrant && evidence.Access == Access.Unknown)),
            _ => false,
        };
    }
}
