using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>Has containerd send one HEAD request to an upstream host.</summary>
internal interface IContainerdProbe
{
    /// <summary>Returns the host's answer; null if containerd gives no evidence, for example without its CRI plugin.</summary>
    /// <param name="request">The host and the content to ask for.</param>
    /// <param name="onSent">Called when containerd leaves for the host.</param>
    /// <param name="cancellationToken">Cancels the pull.</param>
    Task<HostAnswer?> AskAsync(HostRequest request, Action onSent, CancellationToken cancellationToken);
}
