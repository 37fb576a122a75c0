using Peili.AgentApi.Reports.Coverage;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Applies the policies of this agent's pulls to an image, as they would apply on an empty node with the same options.</summary>
internal sealed class OutageRules(
    RegistryPolicy policy,
    ResolutionPolicy resolution,
    NodeAdmission admission,
    NamesWithoutRegistry loaded,
    IHoldings holdings,
    GrantReader grants,
    GrantStatistics statistics)
{
    /// <summary>Checks whether the image is mirrored.</summary>
    public PullObstacle CheckMirrored(ContentRequest request) => policy.Check(request) switch
    {
        null => PullObstacle.None,
        var error => error == RegistryError.Filtered() ? PullObstacle.Filtered : PullObstacle.RegistryNotMirrored,
    };

    /// <summary>Checks whether the nodes may resolve the image, for a pull that has a grant.</summary>
    public PullObstacle CheckResolution(ContentRequest request)
    {
        var evidence = admission.InOutage(request, Access.Granted);
        if (loaded.Contains(request) || resolution.NodesResolve(evidence))
        {
            return PullObstacle.None;
        }

        return resolution.NodesResolve(evidence with { IsTag = false }) ? PullObstacle.TagNotResolved : PullObstacle.NotPublic;
    }

    /// <summary>Returns true if the cluster holds a digest, but only from other registries or repositories.</summary>
    public async Task<bool> HasOtherNameAsync(ContentRequest request, CancellationToken cancellationToken) =>
        resolution.IsShared && request.Digest is not null && !loaded.Contains(request)
        && await holdings.FindAsync(request, isLastChance: true, cancellationToken)
            is var holding and not (Holding.None or Holding.Unanswered)
        && holding < resolution.RequiredHolding;

    /// <summary>Returns who has a grant for the image; null if a pull needs none.</summary>
    public async Task<ImageGrant?> FindGrantAsync(ContentRequest request, CancellationToken cancellationToken)
    {
        if (resolution.PrivateImages != PrivateImages.Verified || loaded.Contains(request))
        {
            return null;
        }

        if (statistics.IsListed(request.QualifiedRepository))
        {
            return ImageGrant.Everybody;
        }

        return await grants.CheckAsync(new ProbeRequest(request.Registry!, request.Path), cancellationToken) switch
        {
            Access.Unknown => ImageGrant.None,
            Access.Denied => ImageGrant.Credentials,
            _ => ImageGrant.Everybody,
        };
    }
}
