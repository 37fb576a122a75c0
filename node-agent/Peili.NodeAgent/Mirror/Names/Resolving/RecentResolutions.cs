using Peili.Containerd.Cri;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>The last resolution of each repository, for the downloads that follow it. Each pull replaces it. Thread-safe.</summary>
internal sealed class RecentResolutions(TimeProvider time) : IDisposable
{
    private const int MaxEntries = 256;

    /// <summary>A pull that gets its manifest from the registry goes on within this time. kubelet retries after ten seconds.</summary>
    private static readonly TimeSpan s_downloadTime = TimeSpan.FromSeconds(3);

    private readonly ExpiringMap<string, Resolution> _last = new(MaxEntries, ProbeTiming.CredentialsLifetime, time);

    public void Add(Resolution resolution) => _last.Set(resolution.Content.QualifiedRepository, resolution);

    public Resolution? Find(ContentRequest content) => _last.TryGet(content.QualifiedRepository, out var resolution) ? resolution : null;

    /// <summary>Returns the last resolution if the registry has accepted it with these credentials, whose logins then count.</summary>
    public Resolution? FindAccepted(ContentRequest content, PullCredentials credentials) =>
        Find(content) is { Answer.Outcome: HostOutcome.Found } resolution && resolution.Credentials.Fingerprint == credentials.Fingerprint
            ? resolution
            : null;

    /// <summary>Records that no node has some content. containerd then has to reach the registry itself.</summary>
    public void OnMiss(ContentRequest content)
    {
        if (Find(content) is { Answer.Descriptor: { } manifest } resolution && manifest.Digest == content.Digest)
        {
            resolution.MissedAt = time.GetTimestamp();
        }
    }

    /// <summary>Records a download. Any other than that of the resolved manifest shows that containerd has got this manifest.</summary>
    public void OnDownload(ContentRequest content)
    {
        if (Find(content) is { Answer.Descriptor: { } manifest } resolution && manifest.Digest != content.Digest)
        {
            resolution.MissedAt = null;
        }
    }

    /// <summary>Returns the host that answered the agent for the last pull, if that pull then ended at its manifest; else null.</summary>
    public string? FindHostOfFailedPull(ContentRequest content) =>
        Find(content) is { MissedAt: { } missedAt } resolution && time.GetElapsedTime(missedAt) >= s_downloadTime
            ? resolution.Answer?.ServedBy
            : null;

    public void Dispose() => _last.Dispose();
}
