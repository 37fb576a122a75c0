using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>A HEAD request to the hosts of a registry, as a pull would send it.</summary>
/// <param name="Registry">The registry, as image names have it.</param>
/// <param name="Path">The manifest or blob; null for the base of the API.</param>
internal sealed record ProbeRequest(string Registry, RegistryPath? Path)
{
    public PullCredentials Credentials { get; init; } = PullCredentials.None;

    public ProbePurpose Purpose { get; init; }

    /// <summary>True if a pull takes the manifest's descriptor from the answer.</summary>
    public bool NeedsDescriptor { get; init; }

    /// <summary>The URL of the last host to ask; null for all hosts.</summary>
    public string? LastHost { get; init; }

    /// <summary>The logins of the pull; null to log in anew.</summary>
    public LoginSession? Logins { get; init; }

    /// <summary>The timestamp of containerd's request, if containerd waits only a limited time for the response; otherwise null.</summary>
    public long? ReceivedAt { get; init; }

    /// <summary>Returns the time until the request has a given age; infinite if containerd has no deadline.</summary>
    public TimeSpan TimeUntil(TimeSpan age, TimeProvider time) => ReceivedAt is { } receivedAt
        ? TimeSpan.FromTicks(Math.Max(0, (age - time.GetElapsedTime(receivedAt)).Ticks))
        : Timeout.InfiniteTimeSpan;

    /// <summary>The same request without any credentials, not even the node's.</summary>
    public ProbeRequest WithoutCredentials() => new(Registry, Path) { Credentials = PullCredentials.Anonymous, Purpose = Purpose };

    /// <summary>The registry and the repository, as image names have them.</summary>
    public string Repository => $"{Registry}/{Path?.Repository}";

    /// <summary>True if the hosts must resolve a tag. containerd asks more hosts for a digest.</summary>
    public bool IsForTag => Path is { Reference.Digest: null };
}
