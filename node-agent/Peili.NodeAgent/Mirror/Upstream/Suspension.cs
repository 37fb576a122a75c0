using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>The agent does not ask a host itself for now, because containerd got an answer there and the agent did not.</summary>
/// <param name="reason">Why the agent's request settled nothing.</param>
/// <param name="credentials">The fingerprint of the credentials that it applies to; null for all.</param>
/// <param name="path">The request that caused it.</param>
/// <param name="beganAt">The timestamp of that request.</param>
internal sealed class Suspension(ProbeReason reason, Guid? credentials, RegistryPath path, long beganAt)
{
    public ProbeReason Reason => reason;

    public Guid? Credentials => credentials;

    public RegistryPath Path => path;

    public long BeganAt { get; } = beganAt;

    /// <summary>The timestamp of the agent's last attempt.</summary>
    public long TriedAt { get; set; } = beganAt;
}
