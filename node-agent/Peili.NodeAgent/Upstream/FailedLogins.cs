using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// The secrets that a registry has refused for a repository in the last minute. Registries lock accounts, so the agent does not present
/// them again. containerd still does, once for each pull. Thread-safe.
/// </summary>
internal sealed class FailedLogins(TimeProvider time) : IDisposable
{
    private const int MaxEntries = 1024;

    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(1);

    private readonly ExpiringMap<(string Repository, Guid Credentials), HostAnswer> _refused = new(MaxEntries, s_lifetime, time);
    private readonly ExpiringMap<(string Repository, Guid Credentials), bool> _suspected = new(MaxEntries, s_lifetime, time);
    private readonly ExpiringMap<(string Repository, Guid Credentials), bool> _redirected = new(MaxEntries, s_lifetime, time);
    private readonly ExpiringMap<string, bool> _repositories = new(MaxEntries, s_lifetime, time);
    private readonly Lock _lock = new();

    /// <summary>Returns the answer that refused a request's secret; null if there is none.</summary>
    public HostAnswer? FindRefusal(ProbeRequest request) => _refused.TryGet(KeyOf(request), out var answer) ? answer : null;

    /// <summary>Returns true if a pull with this secret has failed at the registry, for a reason that the agent has not seen.</summary>
    public bool IsSuspected(ProbeRequest request) => _suspected.Contains(KeyOf(request));

    /// <summary>Returns true if a secret was refused, or is suspected.</summary>
    public bool IsInDoubt(ProbeRequest request) => IsSuspected(request) || _refused.Contains(KeyOf(request));

    /// <summary>Records the answer to a probe.</summary>
    public void Record(ProbeRequest request, HostAnswer answer)
    {
        if (request.Credentials.HasSecret && answer is { Outcome: HostOutcome.Refused, IsBlockedByPolicy: false })
        {
            _refused.Set(KeyOf(request), answer with { IsRemembered = true });
            _repositories.Set(request.Repository, true);
        }
    }

    /// <summary>Records that containerd has come back from the registry. The minute counts from the first time.</summary>
    public void Suspect(ProbeRequest request)
    {
        if (request.Credentials.HasSecret && !IsSuspected(request))
        {
            _suspected.Set(KeyOf(request), true);
            _repositories.Set(request.Repository, true);
        }
    }

    /// <summary>Records a redirect to the registry. Returns false if the last one with this secret has not led to a download yet.</summary>
    public bool TryRedirect(ProbeRequest request)
    {
        lock (_lock)
        {
            if (_redirected.Contains(KeyOf(request)))
            {
                return false;
            }

            if (request.Credentials.HasSecret)
            {
                _redirected.Set(KeyOf(request), true);
                _repositories.Set(request.Repository, true);
            }

            return true;
        }
    }

    /// <summary>Returns true if anything may be recorded for a repository.</summary>
    public bool Concerns(string repository) => _repositories.Contains(repository);

    /// <summary>Records that a pull with this secret has succeeded. Returns true if the secret was in doubt.</summary>
    public bool Forget(ProbeRequest request)
    {
        _redirected.Remove(KeyOf(request));
        var wasRefused = _refused.Remove(KeyOf(request));
        return _suspected.Remove(KeyOf(request)) || wasRefused;
    }

    public void Dispose()
    {
        _refused.Dispose();
        _suspected.Dispose();
        _redirected.Dispose();
        _repositories.Dispose();
    }

    private static (string, Guid) KeyOf(ProbeRequest request) => (request.Repository, request.Credentials.Fingerprint);
}
