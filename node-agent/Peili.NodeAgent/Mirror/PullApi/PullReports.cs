using Peili.Containerd.Cri;
using Peili.Hosting;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// Shows a registry that an image is in use, by one GET of each manifest in <see cref="LastPulls.ReportInterval"/>. Harbor and zot count
/// only that as a pull, and their retention rules delete what nobody pulls.
/// </summary>
/// <remarks>
/// containerd does not come back to the agent once it was sent on to the registry. So the agent makes the request, and still has the
/// nodes' manifest for the pull if that fails.
/// </remarks>
internal sealed class PullReports(
    LastPulls lastPulls,
    RecentResolutions recent,
    KnownRegistries known,
    RegistryHealth health,
    CredentialChallenge challenge,
    PeerOpener peers,
    TimeProvider time)
{
    private const string JobName = "pull reports";

    /// <summary>Returns true if the download of a manifest is to be reported, unless its holder knows of a recent pull.</summary>
    public bool MayBeDue(ContentRequest manifest)
    {
        var registry = manifest.Registry!;
        var resolution = recent.Find(manifest);

        // Docker Hub counts each such request against its rate limit, and deletes nothing for lack of them.
        if (RegistryName.IsDockerHub(registry) || resolution?.Outcome == ResolutionOutcome.Nodes || health.Read(registry).IsDown)
        {
            return false;
        }

        // No process on the node may make the agent connect where it likes.
        return lastPulls.FindAge(manifest) is null && (resolution?.Answer is not null || known.Contains(registry));
    }

    /// <summary>Returns the request with the step that reports it, once a node has delivered the manifest.</summary>
    public MirrorRequest Attach(MirrorRequest request, PullCredentials credentials) => request with
    {
        Content = request.Content with { Report = ReportStep.Claim },
        ApproveAsync = holdersAge => ApproveAsync(request, credentials, holdersAge),
    };

    /// <summary>Records that no node has a manifest, so that containerd downloads it from the registry.</summary>
    public void OnMiss(MirrorRequest request)
    {
        if (request is { Kind: RequestKind.Manifest, IsHead: false, IsNamed: false })
        {
            lastPulls.Record(request.Content, TimeSpan.Zero);
        }
    }

    private async Task<bool> ApproveAsync(MirrorRequest request, PullCredentials credentials, TimeSpan? holdersAge)
    {
        var manifest = request.Content;
        if (holdersAge is { } age)
        {
            lastPulls.Record(manifest, age);
        }

        if (lastPulls.Take(manifest, ReportStep.Claim) is not null)
        {
            return true;
        }

        // If the registry is slow, the report goes on without the pull.
        var reporting = ReportAsync(manifest, credentials, knowsSecret: challenge.CanChallenge(request.Http));
        reporting.Detach(JobName);
        await Task.WhenAny(reporting, Task.Delay(ProbeTiming.Suspicion, time, request.Http.RequestAborted));
        if (!reporting.IsCompletedSuccessfully || await reporting is not { } refusal)
        {
            return true;
        }

        // containerd now asks the registry itself, which either counts the pull or refuses it too.
        ContainerdAnswers.Fail(request.Http, StatusCodes.Status403Forbidden, $"{manifest.Registry} refuses it: {refusal.Message}");
        return false;
    }

    /// <summary>Returns the registry's refusal; null if the nodes may serve the manifest.</summary>
    private async Task<HostAnswer?> ReportAsync(ContentRequest manifest, PullCredentials credentials, bool knowsSecret)
    {
        var answer = await health.AskAsideAsync(new ProbeRequest(manifest.Registry!, manifest.Path)
        {
            Credentials = credentials,
            Purpose = ProbePurpose.Report,
            Logins = recent.FindAccepted(manifest, credentials)?.Request.Logins,
        });

        // Where containerd keeps the pull's secret from the agent, only containerd can show a private image to be in use.
        var isLeftToContainerd = !knowsSecret && answer.Outcome is HostOutcome.Refused or HostOutcome.Missing;
        if (answer.Outcome == HostOutcome.Found || isLeftToContainerd)
        {
            AnnounceAsync(manifest, ReportStep.Seen).Detach(JobName);
            return isLeftToContainerd ? answer : null;
        }

        if (!ManifestCheck.IsRefusal(answer, credentials))
        {
            return null;
        }

        await AnnounceAsync(manifest, ReportStep.Refused);
        return answer;
    }

    /// <summary>Records how a report has ended, here and on the holders that later pulls ask.</summary>
    private async Task AnnounceAsync(ContentRequest manifest, ReportStep step)
    {
        lastPulls.Take(manifest, step);
        var head = new PeerRequest(HttpMethod.Head, manifest with { Report = step }, ProbeTiming.Prompt);
        var holders = await peers.LocateAsync(manifest, CancellationToken.None);
        foreach (var (answer, _) in await Task.WhenAll(holders.Select(holder => peers.SendAsync(head, holder, CancellationToken.None))))
        {
            answer.Dispose();
        }
    }
}
