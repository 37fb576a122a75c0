using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// With <c>Verified</c> and <c>Refuse</c>, keeps a pull without a grant from getting a private image's manifest from this node. So the
/// settings of another pool open only the images that its own nodes hold.
/// </summary>
internal sealed class PeerGrantGuard(AgentOptions options, GrantStore store, PoolGrants pool, NamesWithoutRegistry loaded, KeptImages kept)
{
    /// <summary>Returns the refusal of a peer's request for a manifest; null if it is allowed.</summary>
    /// <param name="request">The request.</param>
    /// <param name="digest">The manifest that this node has for it.</param>
    /// <param name="hasName">True if this node has the manifest from the repository of the request.</param>
    public Answer? Check(MirrorRequest request, Digest digest, bool hasName)
    {
        if (options.PrivateImages == PrivateImages.Serve || request.Http.Request.Headers.ContainsKey(NameHeaders.ChecksGrants))
        {
            return null;
        }

        var content = request.Content;
        var list = store.Get(content.QualifiedRepository);
        var isUnverified = options.PrivateImages == PrivateImages.Verified && kept.IsUnverified(content) && !list.HasCredentials();
        var isOpen = list.IsPublic() || pool.IsListed(list.Repository) || list.IsImported(digest) || loaded.Contains(content)
            || isUnverified;
        return hasName && isOpen ? null : new Answer(RequestOutcome.Refused, RegistryError.Unknown(content.Path, "the pull has no grant"));
    }
}
