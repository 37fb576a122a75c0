using Peili.Containerd.Cri;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// The credentials that registries have lately accepted or refused on this node. Neither gives a pull an image. Thread-safe.
/// </summary>
internal sealed class Logins(AgentOptions options, TimeProvider time) : IDisposable
{
    /// <summary>For this long after a refusal, a rate limit may be the lockout that it caused.</summary>
    public static readonly TimeSpan LockoutTime = TimeSpan.FromHours(1);

    private const int MaxEntries = 1024;

    /// <summary>
    /// Registries lock accounts, so the agent presents a refused secret this often at most. containerd does for each pull.
    /// </summary>
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMinutes(1);

    private readonly ExpiringMap<(string Repository, Guid Credentials), Refusal> _refused = new(MaxEntries, LockoutTime, time);
    private readonly ExpiringMap<(string Registry, Guid Credentials), bool> _accepted = new(MaxEntries, TimeSpan.FromDays(1), time);

    /// <summary>Returns the refusal of a request's secret in the last minute; null if there is none.</summary>
    public HostAnswer? FindRefusal(ProbeRequest request) =>
        request.Credentials.HasSecret && _refused.TryGet(KeyOf(request), out var refusal)
            && time.GetElapsedTime(refusal.At) < s_retryInterval && (refusal.OnlyFor is null || refusal.OnlyFor == request.Path)
            ? refusal.Answer
            : null;

    /// <summary>Returns true if the last request with these credentials has succeeded at this registry.</summary>
    public bool IsAccepted(ProbeRequest request) => _accepted.Contains((request.Registry, request.Credentials.Fingerprint));

    /// <summary>Returns true if the registry has lately refused another password of this request's account.</summary>
    public bool MayBeLockedOut(ProbeRequest request) => request.Credentials.HasSecret && _refused.ToList().Any(entry =>
        entry.Value.Account == AccountOf(request) && entry.Value.Answer.IsDenied);

    /// <summary>Records an answer, and returns it. A rate limit that refused credentials run into is still their refusal.</summary>
    public HostAnswer Record(ProbeRequest request, HostAnswer answer)
    {
        if (request.Path?.Kind != ContentKind.Manifest || request.Credentials == PullCredentials.Anonymous)
        {
            return answer;
        }

        // With pullCredentials: Ignore, a refusal is not about the pull.
        var isAboutPull = options.Upstream.UsesPullCredentials;
        if (answer.Outcome == HostOutcome.Found || (!isAboutPull && !answer.IsOutage))
        {
            _accepted.Set((request.Registry, request.Credentials.Fingerprint), true);
            _refused.Remove(KeyOf(request));
            return answer;
        }

        _accepted.Remove((request.Registry, request.Credentials.Fingerprint));
        if (answer.Outcome == HostOutcome.RateLimited && _refused.TryGet(KeyOf(request), out var earlier) && earlier.Answer.IsDenied)
        {
            // The lockout lasts as long as the pod keeps trying.
            _refused.Set(KeyOf(request), earlier with { At = time.GetTimestamp() });
            return answer with { Outcome = HostOutcome.Refused };
        }

        if (answer is { Outcome: HostOutcome.Refused, IsBlockedByPolicy: false, Status: not 405 })
        {
            // Behind a successful login, a 403 may block one image only.
            var onlyFor = answer is { Status: 403, IsFromLogin: false } ? request.Path : null;
            var refusal = new Refusal(answer with { IsRemembered = true }, AccountOf(request), time.GetTimestamp(), onlyFor);
            _refused.Set(KeyOf(request), refusal);
        }

        return answer;
    }

    /// <summary>Forgets the refusal of credentials whose pull has got past its resolution. Returns true if there was one.</summary>
    public bool Forget(ProbeRequest request) => request.Credentials.HasSecret && _refused.Remove(KeyOf(request));

    public void Dispose()
    {
        _refused.Dispose();
        _accepted.Dispose();
    }

    private static (string, Guid) KeyOf(ProbeRequest request) => (request.Repository, request.Credentials.Fingerprint);

    private static string? AccountOf(ProbeRequest request) =>
        request.Credentials.HasSecret ? $"{request.Registry} {request.Credentials.UserName}" : null;

    private sealed record Refusal(HostAnswer Answer, string? Account, long At, RegistryPath? OnlyFor);
}
