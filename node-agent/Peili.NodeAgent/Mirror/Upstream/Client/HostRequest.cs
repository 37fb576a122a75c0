using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>A HEAD request to one upstream host.</summary>
/// <param name="Host">The host.</param>
/// <param name="Registry">The registry, as image names have it.</param>
/// <param name="Path">The manifest or blob; null for the base of the API.</param>
internal sealed record HostRequest(UpstreamHost Host, string Registry, RegistryPath? Path)
{
    public PullCredentials Credentials { get; init; } = PullCredentials.None;

    public ProbePurpose Purpose { get; init; }

    /// <summary>True if a pull takes the manifest's descriptor from the answer.</summary>
    public bool NeedsDescriptor { get; init; }

    /// <summary>The logins of the pull; null to log in anew.</summary>
    public LoginSession? Logins { get; init; }

    /// <summary>True if the pull's containerd waits only <see cref="PullBehavior.HeaderTimeout"/> for the agent.</summary>
    public bool HasDeadline { get; init; }

    /// <summary>Receives the times at which containerd's probe sends this request; null if nobody asks.</summary>
    public ProbeAttempts? Attempts { get; init; }

    /// <summary>True if containerd asks no host after this one.</summary>
    public bool IsLastHost { get; init; }

    /// <summary>True for containerd's second attempt at a host whose URL begins with http, after HTTPS has failed.</summary>
    public bool IsPlainHttp { get; init; }

    /// <summary>The same request without credentials, which cannot cost a failed login.</summary>
    public HostRequest Anonymous => this with { Credentials = PullCredentials.Anonymous, NeedsDescriptor = false, Logins = null };

    /// <summary>The request for the base of the API, which shows whether the host responds at all.</summary>
    public HostRequest Base => Anonymous with { Path = null, Purpose = ProbePurpose.Download };
}
