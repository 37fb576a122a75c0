using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>
/// One probe of all hosts of a registry. It outlives its request, so it does not hold the credentials.
/// </summary>
/// <param name="request">The request.</param>
/// <param name="startedAt">The start, on the clock of its <see cref="UpstreamState"/>.</param>
internal sealed class RegistryProbe(ProbeRequest request, TimeSpan startedAt)
{
    /// <summary>The content; null for the base of the API.</summary>
    public RegistryPath? Path { get; } = request.Path;

    public Guid CredentialsFingerprint { get; } = request.Credentials.Fingerprint;

    /// <summary>True if the request has a password or an identity token.</summary>
    public bool HasSecret { get; } = request.Credentials.HasSecret;

    /// <summary>The start, on the clock of its <see cref="UpstreamState"/>.</summary>
    public TimeSpan StartedAt => startedAt;

    /// <summary>The end; null while the probe is pending.</summary>
    public TimeSpan? EndedAt { get; set; }

    /// <summary>Completes when the answer is recorded.</summary>
    public TaskCompletionSource<HostAnswer> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes if the registry responds to nothing for <see cref="ProbeTiming.Suspicion"/>.</summary>
    public TaskCompletionSource Silent { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
