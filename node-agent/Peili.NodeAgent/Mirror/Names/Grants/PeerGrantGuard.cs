using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// With <c>Verified</c>, keeps a peer that does not check grants from resolving a private image through this node. In an outage such a
/// peer would give the image to every pod.
/// </summary>
internal sealed class PeerGrantGuard(AgentOptions options, GrantStore store, GrantStatistics statistics)
{
    /// <summary>Returns the refusal of a peer's request; null if it is allowed.</summary>
    /// <param name="request">The request.</param>
    /// <param name="hasName">True if this node has the content from the repository of the request.</param>
    public Answer? Check(MirrorRequest request, bool hasName)
    {
        var content = request.Content;
        var resolves = request.Kind == RequestKind.Tag || (request.Kind == RequestKind.Manifest && request.IsHead);
        var checksGrants = request.Http.Request.Headers.ContainsKey(NameHeaders.ChecksGrants);
        if (options.PrivateImages != PrivateImages.Verified || !resolves || checksGrants)
        {
            return null;
        }

        if (hasName && (store.Get(content.QualifiedRepository).IsPublic() || statistics.IsListed(content.QualifiedRepository)))
        {
            return null;
        }

        return new Answer(RequestOutcome.Refused, RegistryError.Unknown(content.Path, "the asking agent does not check grants"));
    }
}
