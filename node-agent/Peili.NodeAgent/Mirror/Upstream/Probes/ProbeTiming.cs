using Peili.Containerd;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>The durations of probes. The time after which silence is an outage is <c>--silence-timeout</c>.</summary>
internal static class ProbeTiming
{
    /// <summary>The longest probe: containerd repeats a refused request five times, and a registry may delay each refusal.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(150);

    /// <summary>
    /// Silence after which a registry may be down. That is enough for what needs no permission: transfers stay with their holders, and
    /// nodes serve public digests.
    /// </summary>
    public static readonly TimeSpan Suspicion = TimeSpan.FromSeconds(3);

    /// <summary>The time in which a healthy host responds. Pulls in a known outage wait this long.</summary>
    public static readonly TimeSpan Prompt = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Silence towards all of the agent's own requests, after which containerd probes a host that the agent has reached before.
    /// </summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    /// <summary>The time after which containerd probes in any case. It leaves the probe half of containerd's own patience.</summary>
    public static readonly TimeSpan MaxDirectWait = TimeSpan.FromSeconds(15);

    /// <summary>From containerd 2.3 on: the time after its request at which the silence of all hosts is an outage.</summary>
    public static readonly TimeSpan VerdictTime = PullBehavior.HeaderTimeout - TimeSpan.FromSeconds(1.5);

    /// <summary>From containerd 2.3 on: the time after its request at which the agent leaves an undecided pull to it.</summary>
    public static readonly TimeSpan AnswerTime = PullBehavior.HeaderTimeout - TimeSpan.FromSeconds(0.5);

    /// <summary>Interval at which a probe looks for its ingest: about one round trip to a registry.</summary>
    public static readonly TimeSpan IngestPoll = TimeSpan.FromMilliseconds(50);

    /// <summary>Lifetime of a result for the layers of an image. It resolves no name.</summary>
    public static readonly TimeSpan ResultLifetime = TimeSpan.FromSeconds(1);

    /// <summary>The time for which the agent holds a pull's credentials: from its resolution to the download of its manifests.</summary>
    public static readonly TimeSpan CredentialsLifetime = TimeSpan.FromMinutes(3);

    /// <summary>Minimum interval between background probes of a healthy registry.</summary>
    public static readonly TimeSpan HealthyInterval = TimeSpan.FromSeconds(5);

    /// <summary>Age at which the result for a failed registry is outdated. Recovery must be noticed within 10 s.</summary>
    public static readonly TimeSpan OutageInterval = TimeSpan.FromSeconds(4);

    /// <summary>Maximum backoff of the background probes, which keep the status current.</summary>
    public static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    /// <summary>Time without a pull after which a registry counts as unused.</summary>
    public static readonly TimeSpan Idle = TimeSpan.FromMinutes(10);

    /// <summary>Age at which a transfer has a result refreshed in the background.</summary>
    public static readonly TimeSpan Refresh = TimeSpan.FromSeconds(10);

    /// <summary>Age at which a transfer no longer relies on a result.</summary>
    public static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);
}
