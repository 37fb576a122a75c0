using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>A HEAD request to one upstream host.</summary>
/// <param name="Host">The host.</param>
/// <param name="Registry">The registry, as image names have it.</param>
/// <param name="Path">The manifest or blob; null for the base of the API.</param>
internal sealed record HostRequest(UpstreamHost Host, string Registry, RegistryPath? Path)
{
    /// <summary>The request for the base of the API, which shows whether the host responds at all.</summary>
    public HostRequest Base => this with { Path = null };
}
