using Peili.Containerd;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Checks;

/// <summary>This node's sandbox image. A node that runs pods has it: if it lacks the configured one, containerd uses another.</summary>
internal sealed class NodeSandbox(NodeChecker checker, ImageStoreWatcher watcher)
{
    /// <summary>Returns its name in containerd's configuration, and the same with registry and digest; null if it is unknown.</summary>
    public (string Name, string Pinned)? Find()
    {
        if (checker.Report?.SandboxImage is not { } name || watcher.Current is not { } snapshot
            || !snapshot.TryResolve(ImageName.SpellOut(name), out var digest))
        {
            return null;
        }

        return (name, ImageName.SpellOut($"{name.Split('@')[0]}@{digest}"));
    }
}
