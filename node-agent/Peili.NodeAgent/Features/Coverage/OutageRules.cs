using Peili.AgentApi.Reports.Coverage;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Applies the policies of this agent's pulls to an image, as they would apply on an empty node with the same options.</summary>
internal sealed class OutageRules(
    AgentOptions options,
    RegistryPolicy policy,
    ResolutionPolicy resolution,
    NodeAdmission admission,
    NamesWithoutRegistry loaded,
    IHoldings holdings)
{
    /// <summary>Checks whether the image is mirrored.</summary>
    public PullObstacle CheckMirrored(ContentRequest request) => policy.Check(request) switch
    {
        null => CheckHosts(request.Registry!),
        var error => error == RegistryError.Filtered() ? PullObstacle.Filtered : PullObstacle.RegistryNotMirrored,
    };

    /// <summary>Checks whether the nodes may resolve the image, for a pull that has a grant.</summary>
    public PullObstacle CheckResolution(ContentRequest request)
    {
        // An ImageSet leaves an image to its registry only on one node, and only during its own pull.
        var evidence = admission.InOutage(request, Access.Granted) with { IsRegistryOnly = false };
        if (loaded.Contains(request) || resolution.NodesResolve(evidence))
        {
            return PullObstacle.None;
        }

        return resolution.NodesResolve(evidence with { IsTag = false }) ? PullObstacle.TagNotResolved : PullObstacle.NotPublic;
    }

    /// <summary>Returns true if the cluster holds a digest, but only from other registries or repositories.</summary>
    public async Task<bool> HasOtherNameAsync(ContentRequest request, CancellationToken cancellationToken) =>
        resolution.IsShared && request.Digest is not null && !loaded.Contains(request)
        && await holdings.FindAsync(request, isLastChance: true, cancellationToken) == Holding.OtherName;

    /// <summary>containerd never asks the agent for a registry whose own folder the agent leaves alone.</summary>
    private PullObstacle CheckHosts(string registry)
    {
        if (options.HostsDirectory is not { } directory || !HostsSettings.LeavesAlone(options.Registries, registry))
        {
            return PullObstacle.None;
        }

        try
        {
            var own = RegistryHosts.ReadOwn(HostRoot.Own, directory, registry);
            return own is null || own.Names(HostsTarget.AgentUrl(options.RegistryAddress))
                ? PullObstacle.None
                : PullObstacle.RegistryNotMirrored;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The folder exists, and the node's check reports why it cannot be read.
            return PullObstacle.RegistryNotMirrored;
        }
    }
}
