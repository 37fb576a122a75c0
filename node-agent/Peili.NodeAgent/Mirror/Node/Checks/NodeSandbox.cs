using Peili.Containerd;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>This node's sandbox image. A node that runs pods has it: if it lacks the configured one, containerd uses another.</summary>
internal sealed class NodeSandbox(NodeChecker checker, ImageStoreWatcher watcher)
{
    /// <summary>Returns its name in containerd's configuration, and the same with registry and digest; null if it is unknown.</summary>
    public (string Name, string Pinned)? Find()
    {
        if (checker.Report?.SandboxImage is not { } name || watcher.Current is not { } snapshot
            || !ImageReference.TryParse(name, out var image) || !snapshot.TryResolve(image.ToString(), out var digest))
        {
            return null;
        }

        return (name, image.WithDigest(digest).ToString());
    }
}
