using Peili.AgentApi;
using Peili.AgentApi.Reports.Checks;
using Peili.AgentApi.Reports.Status;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Mirror.PullApi.Clients;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Status.Operations;
using Peili.Overlay;

namespace Peili.NodeAgent.Status.Control;

/// <summary>Gathers what the operator is answered about this agent and its node.</summary>
internal sealed class NodeStatus(
    AgentOptions options,
    Readiness readiness,
    NodeChecker checker,
    NodeHealth nodeHealth,
    NodeSandbox sandbox,
    ImageStoreWatcher watcher,
    ClusterOverlay overlay,
    ClusterKeysFile keys,
    TransferStatistics transfers,
    BlobSessions sessions,
    RelayRoles roles,
    IEnumerable<IStatusSource> features,
    KeptLayers layers,
    LayerKeeper keeper,
    RegistryHealth health,
    HostStates hostStates,
    GrantStatistics grants,
    RefusedPulls refused,
    RegistryGate gate,
    TimeProvider time,
    CredentialsSource? credentials = null,
    HostsKeeper? hosts = null)
{
    private const int MostBlocked = 10;
    private const int MostPending = 31;
    private const int MostFetched = 8;
    private const int MostChildren = 16;
    private const int MaxImageRegistries = 64;

    /// <summary>Of a digest's hexadecimal digits: enough for people, and to tell a cluster's blobs apart.</summary>
    private const int DigestDigits = 12;

    private readonly Lock _lock = new();
    private bool? _wasReady;
    private DateTimeOffset _since;

    /// <summary>All of it.</summary>
    public StatusReply Read(StatusRequest request)
    {
        var status = ReadEssentials();
        var members = overlay.Node?.GetMembers() ?? [];
        status.Overlay = new OverlayCounts
        {
            Members = (uint)members.Count,
            Alive = (uint)members.Count(member => member.State == MemberState.Alive),
            Suspect = (uint)members.Count(member => member.State == MemberState.Suspect),
            Digests = (uint)(watcher.Current?.Digests.Count ?? 0),
            Images = (uint)(watcher.Current?.Images ?? 0),
            AwaitsPeer = overlay.Node?.HasReachedPeer != true,
        };
        status.Overlay.UdpBlocked.AddRange(BlockedPeers.FindFaulty(members).Select(member => member.Name).Take(MostBlocked));
        status.Overlay.TcpOnly = (uint)members.Count(member => member is { IsLive: true, UdpBlocked: true, IsCutOff: false });
        if (watcher.Current?.ImageRegistries is { Count: <= MaxImageRegistries } imageRegistries)
        {
            status.ImageRegistries = new ImageRegistries { Hosts = { imageRegistries } };
        }

        status.ColdStart.AddRange(roles.Shared().OrderByDescending(role => role.Total).Take(MostFetched).Select(BlobOf));
        status.KeptLayerBytes = layers.Bytes;
        status.RefusedRequests = gate.Refusals;
        foreach (var feature in features)
        {
            feature.AddDetails(request, status);
        }

        status.Grants = grants.Read();
        status.Grants?.RefusedImages.AddRange(refused.ListCurrentImages());
        status.LastMirrored = transfers.LastMirrored?.ToUnixTimeMilliseconds() ?? 0;
        status.Upstreams.AddRange(UpstreamReports.Of(health.Snapshot()).Select(registry => new UpstreamRegistry
        {
            Host = registry.Registry,
            Down = !registry.IsUp,
            Since = registry.Since.ToUnixTimeMilliseconds(),
            Reason = registry.Reason,
            Message = registry.Message,
        }));
        return status;
    }

    /// <summary>What others are told of when it changes: all but the counters and the upstream registries.</summary>
    public StatusReply ReadEssentials()
    {
        var notReady = readiness.WhyNot;
        var sandboxImage = sandbox.Find();
        var status = new StatusReply
        {
            Version = AgentVersion.Current,
            NodeName = options.NodeName,
            NotReady = notReady ?? string.Empty,
            Since = SinceWhen(notReady is null).ToUnixTimeMilliseconds(),
            RegistryAuth = gate.RequiresSecret ? "header" : "none",
            Released = hosts?.State.Step == HostsStep.Released,
            HandsOver = hosts?.HandsOver == true,
            Loaded = new Loaded(),
            Address = overlay.AdvertisedAddress?.ToString() ?? string.Empty,
            Zone = overlay.Zone,
            SandboxImage = sandboxImage?.Pinned ?? string.Empty,
            SandboxName = sandboxImage?.Name ?? string.Empty,
            LeadsColdStart = sessions.Load > 0,
            Check = nodeHealth.ReadCheck() is { } report ? CheckOf(report) : null,
        };
        foreach (var feature in features)
        {
            feature.AddEssentials(status);
        }

        if (gate.ChecksCgroup is { } checksCgroup)
        {
            status.ChecksCgroup = checksCgroup;
        }

        if (overlay.Node is not null)
        {
            status.NodeAddress = overlay.NodeAddress?.ToString() ?? string.Empty;
        }

        status.UnreachablePeers.AddRange(overlay.Node?.GetUnreachable() ?? []);
        if (overlay.Node is { } node && node.CountMembers().UdpBlocked > 0)
        {
            status.TunnelLimit = BlockedPeers.FindLimit(node.GetMembers());
        }

        status.Loaded.Keys.AddRange(keys.Current.Fingerprints);
        if (credentials?.Current is { } current)
        {
            status.Loaded.Certificate = current.Fingerprint;
            status.Loaded.Authorities.AddRange(current.AuthorityFingerprints);
        }

        var state = hosts?.State ?? new HostsState(HostsStep.Pending, null);
        status.PendingChanges.AddRange(state.Pending.Take(MostPending));
        var discards = checker.Report?.Findings.Any(finding => finding.Reason == Finding.LayersDiscarded) == true;
        status.LayerDiskFull = discards && options.Layers.IsOn && keeper.IsDiskFull;
        if (options is { Inspect: true, Layers.IsOn: true } && discards)
        {
            status.PendingChanges.Add("label manifests to keep their layers");
        }

        status.Registries.AddRange((options.Registries.Count > 0 ? options.Registries : [HostsDirectory.Default]).Select(registry =>
            new RegistryState
            {
                Host = registry,
                State = state.Step.ToString(),
                Message = state.Reason ?? string.Empty,
                IsNamedByOthers = state.IsNamedByOthers,
            }));
        if (hostStates.ProbedHosts is [_, ..] probed)
        {
            status.Check?.Findings.Add(ProbedHostsFinding.Of(probed));
        }

        return status;
    }

    private DateTimeOffset SinceWhen(bool isReady)
    {
        lock (_lock)
        {
            if (_wasReady != isReady)
            {
                (_wasReady, _since) = (isReady, time.GetUtcNow());
            }

            return _since;
        }
    }

    private static FetchedBlob BlobOf(RelayRole role)
    {
        var blob = new FetchedBlob
        {
            Digest = role.Digest[..("sha256:".Length + DigestDigits)],
            Registry = role.Registry,
            Repository = role.Repository,
            Origin = role.IsOrigin,
            Parent = role.Path.LastOrDefault(string.Empty),
            Bytes = role.Bytes,
            Total = role.Total,
        };
        blob.Children.AddRange(role.Children.Take(MostChildren));
        return blob;
    }

    private static Check CheckOf(CheckReport report)
    {
        var check = new Check
        {
            Flavor = report.Flavor,
            Verdict = report.Verdict.ToString(),
            ContainerdVersion = report.ContainerdVersion ?? string.Empty,
        };
        check.Findings.AddRange(report.Findings.Select(finding => new CheckFinding
        {
            Reason = finding.Reason.ToString(),
            Severity = finding.Severity.ToString(),
            Message = finding.Message,
            Evidence = finding.Evidence ?? string.Empty,
            Remedy = finding.Remedy ?? string.Empty,
            Snippet = finding.Snippet ?? string.Empty,
        }));
        return check;
    }
}
