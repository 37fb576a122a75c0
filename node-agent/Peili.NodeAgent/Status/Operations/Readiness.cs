using Peili.Containerd;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>The agent is ready when containerd is reachable, its images are listed and its hosts files are written. Peers are not required: a single node serves its own images.</summary>
internal sealed class Readiness(ImageStoreWatcher watcher, HostsKeeper? hosts = null)
{
    /// <summary>Null when ready; otherwise why not.</summary>
    public string? WhyNot => watcher switch
    {
        { State.Connected: false, State.LastError: var error } => $"containerd is not reachable: {error ?? "not connected yet"}",
        { Current: null } => "containerd's images are not listed yet",
        { ContentStore: null } => "containerd does not report its content store: set --content-path",
        _ when hosts?.State.Step == HostsStep.Pending => "containerd's hosts files are not written yet",
        _ => null,
    };
}
