using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>A registry's current failure.</summary>
/// <param name="Path">The request that failed last; null for the base of the API. Background probes repeat it.</param>
/// <param name="Failure">Its error.</param>
/// <param name="IsGeneral">True if every image is affected. A proxy project can fail in a registry that otherwise works.</param>
internal sealed record Outage(RegistryPath? Path, HostAnswer Failure, bool IsGeneral)
{
    /// <summary>True if only requests with a secret have failed. A request for the password then does not show a recovery.</summary>
    public bool IsBehindLogin { get; init; }

    /// <summary>Returns true if an answer shows that the failing request works again.</summary>
    /// <param name="answered">The request that was answered; null for the base of the API, which works in many outages.</param>
    /// <param name="answer">The answer.</param>
    public bool EndsWith(RegistryPath? answered, HostAnswer answer)
    {
        if (Path is null || answered is null || Path == answered)
        {
            return Path is null || answered is not null;
        }

        // A rate-limited registry still refuses private images, but one that cannot be reached does not.
        return Failure.Status is null
            ? IsGeneral || (Path.Repository == answered.Repository && Path.Kind == answered.Kind)
            : IsGeneral && answer.Outcome == HostOutcome.Found;
    }
}
