using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Finds the content that is on this node's disk, but that <c>--filter</c> or <c>--registry</c> keeps from other nodes.</summary>
internal sealed class WithheldContent(RegistryPolicy policy, ImageStoreWatcher watcher)
{
    public bool Contains(ContentRequest request) => watcher.Current is { } snapshot && Contains(request, snapshot);

    public bool Contains(ContentRequest request, ImageStoreSnapshot snapshot)
    {
        if (policy.IsUnrestricted)
        {
            return false;
        }

        if (request.Digest is { } digest)
        {
            return snapshot.Contains(digest) && (policy.Check(request) is not null || !policy.Announces(digest, snapshot));
        }

        return snapshot.TryResolve(request.QualifiedName, out var target) && !policy.Allows(request.QualifiedName, target);
    }
}
