using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Oci;
using FindingSeverity = Peili.Crds.FindingSeverity;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Makes the status of a NodeMirrorStatus.</summary>
internal static class NodeStatusReport
{
    private const int LongestText = 4096;

    /// <summary>The status, given the one before it.</summary>
    public static NodeMirrorStatusStatus Of(NodeObservation seen, NodeMirrorStatusStatus? before, DateTimeOffset now)
    {
        var reply = seen.Report?.Reply;
        var verdict = VerdictOf(seen, reply, before);
        var findings = FindingsOf(seen, verdict, before).InPlanOrder();
        var pending = reply is null ? before?.PendingChanges ?? [] : [.. reply.PendingChanges];
        return new NodeMirrorStatusStatus
        {
            Mirror = seen.Assignment.Mirror ?? "",
            Flavor = seen.Assignment.Flavor.Name,
            ContainerdVersion = reply?.Check?.ContainerdVersion is { Length: > 0 } version ? version : VersionOf(seen.Node.Status?.NodeInfo?.ContainerRuntimeVersion),
            Verdict = verdict,
            Findings = findings,
            RestartRequired = verdict is Verdict.Unknown or Verdict.Unsupported ? null : findings.Any(RequiresRestart),
            PendingChanges = pending,
            PendingSummary = Summarize(pending),
            KeptLayerBytes = reply is null ? before?.KeptLayerBytes ?? 0 : Rounded(reply.KeptLayerBytes),
            Registries = reply is null ? before?.Registries ?? [] : [.. reply.Registries.Select(RegistryOf)],
            Upstreams = seen.Report is { IsReachable: true } ? [.. reply!.Upstreams.Select(UpstreamOf)] : [],
            PodSecurity = new NodePodSecurityStatus { Enforce = seen.Enforce, Satisfied = seen.Enforce == PodSecurity.Privileged },
            Agent = reply is null ? before?.Agent is { } known ? known with { Ready = false } : null : AgentOf(reply, seen.Report!.IsReachable),
            Overlay = reply?.Overlay is { } overlay ? OverlayOf(overlay) : before?.Overlay,
            Grants = reply is null ? before?.Grants : GrantsOf(reply.Grants, reply.SandboxImage),
            Bytes = reply?.Bytes is { } bytes
                ? new ByteCounters
                {
                    Since = StartOf(bytes),
                    FromPeers = Rounded(bytes.FromPeers),
                    FromRelay = Rounded(bytes.FromRelay),
                    ToPeers = Rounded(bytes.ToPeers),
                    FromLocal = Rounded(bytes.FromLocal),
                    FromUpstream = Rounded(bytes.FromUpstream),
                }
                : before?.Bytes,
            RefusedRequests = reply is null ? before?.RefusedRequests : RefusalsOf(reply),
            LastMirroredAt = reply is { LastMirrored: > 0 } ? ToMinute(reply.LastMirrored) : before?.LastMirroredAt,
            Conditions = NodeConditions.Of(seen, verdict, findings, before?.Conditions, now),
        };
    }

    /// <summary>In whole seconds, as a status stores it.</summary>
    public static DateTimeOffset? StartOf(Bytes bytes) => bytes.Since == 0 ? null : DateTimeOffset.FromUnixTimeSeconds(bytes.Since / 1000);

    /// <summary>The same without counters and upstream registries, which are written less often.</summary>
    public static NodeMirrorStatusStatus WithoutCounters(NodeMirrorStatusStatus status) => status with
    {
        Bytes = null,
        KeptLayerBytes = 0,
        RefusedRequests = null,
        LastMirroredAt = null,
        Overlay = null,
        Grants = null,
        Upstreams = [],
    };

    /// <summary>A registry as the status has it.</summary>
    public static UpstreamStatus UpstreamOf(UpstreamRegistry registry) => new()
    {
        Host = registry.Host,
        State = registry.Down ? UpstreamState.Down : UpstreamState.Up,
        Since = DateTimeOffset.FromUnixTimeSeconds(registry.Since / 1000),
        Reason = registry.Reason,
        Message = registry.Message,
    };

    private static string Summarize(IReadOnlyList<string> changes) => changes switch
    {
        [] => "",
        [var only] => only,
        [var first, ..] => $"{first} (and {changes.Count - 1} more)",
    };

    private static Verdict VerdictOf(NodeObservation seen, StatusReply? reply, NodeMirrorStatusStatus? before) =>
        seen.Assignment.Flavor.Verdict == FlavorVerdict.Unsupported ? Verdict.Unsupported
        : Enum.TryParse<Verdict>(reply?.Check?.Verdict, out var verdict) ? verdict
        : reply is null && before?.Flavor == seen.Assignment.Flavor.Name ? before.Verdict
        : Verdict.Unknown;

    private static IEnumerable<NodeFinding> FindingsOf(NodeObservation seen, Verdict verdict, NodeMirrorStatusStatus? before)
    {
        if (seen.Report?.Reply?.Check is { } check)
        {
            return check.Findings.Select(FindingOf);
        }

        return verdict == Verdict.Unsupported ? Unsupported(seen.Assignment.Flavor) : before?.Findings ?? [];
    }

    private static bool RequiresRestart(NodeFinding finding) =>
        finding.Severity != FindingSeverity.Information && Enum.TryParse<Finding>(finding.Reason, out var reason)
            && reason.RequiresRestart();

    private static NodeFinding[] Unsupported(Flavor flavor) =>
        [.. flavor.Steps.Take(1).Select(step => new NodeFinding { Reason = step.Finding.ToString(), Severity = FindingSeverity.Error, Message = flavor.Why, Remedy = step.Text })];

    private static NodeFinding FindingOf(CheckFinding finding) => new()
    {
        Reason = finding.Reason,
        Severity = Enum.TryParse<FindingSeverity>(finding.Severity, out var severity) ? severity : FindingSeverity.Warning,
        Message = Cut(finding.Message, 1024),
        Evidence = Cut(finding.Evidence, 1024),
        Remedy = Cut(
            FindingRemedies.WithoutAgentCommand(finding.Snippet.Length > 0 ? $"{finding.Remedy}\n{finding.Snippet}" : finding.Remedy),
            LongestText),
    };

    private static RegistryStatus RegistryOf(AgentApi.RegistryState registry) => new()
    {
        Host = registry.Host,
        State = registry.State switch
        {
            NodeConditions.Mirrored => Crds.RegistryState.Mirrored,
            _ when registry.IsNamedByOthers => Crds.RegistryState.Mirrored,
            "Pending" => Crds.RegistryState.Unknown,
            _ => Crds.RegistryState.NotMirrored,
        },
    };

    private static Crds.AgentStatus AgentOf(StatusReply reply, bool isReachable) => new()
    {
        Version = reply.Version,
        Ready = isReachable && reply.NotReady.Length == 0,
        Since = DateTimeOffset.FromUnixTimeSeconds(reply.Since / 1000),
        Address = reply.Address,
        RegistryAuth = Enum.TryParse<RegistryAuthentication>(reply.RegistryAuth, ignoreCase: true, out var authentication) ? authentication : null,
        ChecksCgroup = reply.HasChecksCgroup ? reply.ChecksCgroup : null,
    };

    /// <summary>Rounded, so that a client that keeps trying causes ever fewer writes.</summary>
    private static int? RefusalsOf(StatusReply reply) =>
        reply.RefusedRequests > 0 ? (int)Math.Min(Rounded(reply.RefusedRequests), int.MaxValue) : null;

    private static OverlayStatus OverlayOf(OverlayCounts overlay) => new()
    {
        Members = (int)overlay.Members,
        Alive = (int)overlay.Alive,
        Suspect = (int)overlay.Suspect,
        Digests = overlay.Digests,
        Images = overlay.Images,
    };

    /// <summary>The sandbox image is not named: it is no pod's image, and each node keeps its own.</summary>
    private static GrantsStatus? GrantsOf(GrantCounts? counts, string sandboxImage) => counts is null ? null : new()
    {
        Everybody = (int)counts.Everybody,
        Credentials = (int)counts.Credentials,
        None = (int)counts.None,
        WithoutGrant = [.. counts.WithoutGrant.Where(name => name != ImageReference.ParseOrNull(sandboxImage)?.QualifiedRepository)],
        RefusedImages = [.. counts.RefusedImages],
        UnverifiedPulls = (long)counts.UnverifiedPulls,
    };

    // As in containerd://1.6.20~ds1.
    private static string VersionOf(string? runtime) => runtime is not null && runtime.StartsWith("containerd://", StringComparison.Ordinal) ? Cut(runtime["containerd://".Length..], 64) : "";

    private static string Cut(string text, int length) => text.Length <= length ? text : text[..length];

    /// <summary>To three digits, so that a sum over nodes is off by less than one percent.</summary>
    private static long Rounded(long bytes)
    {
        var scale = 1L;
        for (var rest = bytes; rest >= 1000; rest /= 10)
        {
            scale *= 10;
        }

        return bytes / scale * scale;
    }

    private static DateTimeOffset ToMinute(long milliseconds) => DateTimeOffset.FromUnixTimeSeconds(milliseconds / 60_000 * 60);
}
