using Peili.Containerd.Daemon;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.PullApi.Clients;

/// <summary>Runs one <see cref="CgroupProbe"/> for each run of containerd, so clients cannot cause more. Thread-safe.</summary>
internal sealed class ContainerdCgroup(AgentOptions options, CgroupProbe probe, TimeProvider time)
{
    /// <summary>Counts from the probe's start. After it, the cgroup is unknown until the probe ends.</summary>
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(30);

    private Attempt? _attempt;
    private volatile CgroupRule? _last;

    /// <summary>The last rule that was applied while containerd ran; null before the first.</summary>
    public CgroupRule? Last => _last;

    /// <summary>Returns the rule for a connection that was accepted before this call.</summary>
    public async Task<CgroupRule> FindAsync(CancellationToken cancellationToken)
    {
        var attempt = GetOrStart();
        var rule = await WaitAsync(attempt, cancellationToken);
        if (attempt is not null && rule.Cgroup is null)
        {
            // A shared probe may have ended with containerd, or have seen it starting before this connection was made.
            rule = await WaitAsync(GetOrStart(), cancellationToken);
        }

        if (rule.IsPulling)
        {
            _last = rule;
        }

        return rule;
    }

    /// <summary>Returns null while containerd is down.</summary>
    private Attempt? GetOrStart()
    {
        var last = Volatile.Read(ref _attempt);
        if (last is not null && IsValid(last))
        {
            return last;
        }

        if (DaemonInstance.Find(options.ContainerdSocket) is not { } instance)
        {
            return null;
        }

        var next = new Attempt(instance, time.GetTimestamp(), new Lazy<Task<CgroupRule>>(probe.RunAsync));
        var found = Interlocked.CompareExchange(ref _attempt, next, last);
        return ReferenceEquals(found, last) ? next : found;
    }

    private bool IsValid(Attempt attempt) => attempt.Instance.IsCurrent && attempt.Result switch
    {
        { IsPulling: false } => false,
        { Cgroup: null } => time.GetElapsedTime(attempt.Started) < s_retryPause,
        _ => true,
    };

    private async Task<CgroupRule> WaitAsync(Attempt? attempt, CancellationToken cancellationToken)
    {
        if (attempt is null)
        {
            return CgroupRule.Nobody;
        }

        try
        {
            var left = s_maxWait - time.GetElapsedTime(attempt.Started);
            return await attempt.Probe.Value.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return CgroupRule.Unknown;
        }
    }

    private sealed record Attempt(DaemonInstance Instance, long Started, Lazy<Task<CgroupRule>> Probe)
    {
        public CgroupRule? Result => Probe is { IsValueCreated: true, Value.IsCompletedSuccessfully: true } ? Probe.Value.Result : null;
    }
}
