using Peili.Containerd;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Operations.Copies;

/// <summary>Applies the policies of this agent's pulls to an image, as they would apply on an empty node with the same options.</summary>
internal sealed class OutageRules(RegistryPolicy policy, ResolutionPolicy resolution, RegistryAccess access, UpstreamRoutes routes)
{
    /// <summary>Checks whether the image is mirrored.</summary>
    public PullObstacle CheckMirrored(ContentRequest request) => policy.Check(request) switch
    {
        null => PullObstacle.None,
        var error => error == RegistryError.Filtered() ? PullObstacle.Filtered : PullObstacle.RegistryNotMirrored,
    };

    /// <summary>Checks whether the nodes may resolve the image.</summary>
    public PullObstacle CheckResolution(ContentRequest request) =>
        resolution.NodesResolve(RegistryVerdict.Outage, request) ? PullObstacle.None
        : resolution.NodesResolve(RegistryVerdict.Outage, request.At(default(Digest))) ? PullObstacle.TagNotResolved
        : PullObstacle.NotPublic;

    /// <summary>Returns true if <see cref="ResolutionPolicy.MayProbe"/> depends on the node's other images.</summary>
    public bool NeedsOtherImage(ContentRequest request) =>
        request is { Digest: not null, Registry: { } registry } && resolution.IsShared && access.Secret is null && !routes.HasOwn(registry);
}
