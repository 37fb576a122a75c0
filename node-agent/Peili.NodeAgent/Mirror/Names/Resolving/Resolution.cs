using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>The resolution of a name for one pull: its question, what the <see cref="Resolver"/> has found, and the decision.</summary>
/// <param name="question">The manifest, by tag or by digest.</param>
/// <param name="credentials">The pull's credentials.</param>
internal sealed class Resolution(ContentRequest question, PullCredentials credentials)
{
    private readonly TaskCompletionSource _download = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LoginSession _logins = new();

    /// <summary>The manifest. It gets the digest of a loaded tag, and that of a tag whose grant is for one image.</summary>
    public ContentRequest Content { get; set; } = question;

    public PullCredentials Credentials => credentials;

    /// <summary>True if the client takes the registry's answer from the agent, in place of a request of its own.</summary>
    public bool TakesAnswer { get; init; }

    /// <summary>True if the client has no next host, so that only an image on the nodes is of use to it.</summary>
    public bool NeedsHolder { get; init; }

    /// <summary>True if the client can report the registry's error only if the agent passes it on.</summary>
    public bool NeedsReason { get; init; }

    /// <inheritdoc cref="ProbeRequest.ReceivedAt"/>
    public long? ReceivedAt { get; init; }

    /// <summary>Null until the holders were looked up.</summary>
    public Holding? Holding { get; set; }

    /// <summary>The registry's answer; null if it was not asked, or not waited for.</summary>
    public HostAnswer? Answer { get; set; }

    public ResolutionOutcome Outcome { get; set; }

    /// <summary>True if the nodes hold the image in an outage, and refuse it only because the pull has no grant.</summary>
    public bool LacksGrant { get; set; }

    /// <summary>Completes when a manifest of the repository is downloaded, which shows that the pull goes on.</summary>
    public Task Download => _download.Task;

    /// <summary>The pull's request to the registry.</summary>
    public ProbeRequest Request => new(Content.Registry!, Content.Path)
    {
        Credentials = credentials,
        NeedsDescriptor = TakesAnswer,
        Logins = _logins,
        ReceivedAt = ReceivedAt,
    };

    /// <summary>The timestamp at which no node had the resolved manifest; null before that, and once the pull asks for more.</summary>
    public long? MissedAt { get; set; }

    public void RecordDownload() => _download.TrySetResult();
}
