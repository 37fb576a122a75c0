using Peili.AgentApi.Reports.Status;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>Says what this node's part in the fetch of a blob is.</summary>
internal sealed class RelayRoles(BlobSessions sessions, Admission admission)
{
    /// <summary>As things stand.</summary>
    public RelayRole Of(BlobSession session) => new(
        session.Digest.ToString(),
        session.Pull?.Registry ?? "",
        session.Pull?.Repository ?? "",
        session.IsOrigin,
        session.Role.Path,
        admission.ChildrenOf(AnnouncedKeys.Of(session.Digest)),
        session.Ingest.State == GrowingBlobState.Committed ? session.Ingest.Total : session.Ingest.Length,
        session.Ingest.Total);

    /// <summary>What this node fetches together with others, and what it did in the last seconds: that is complete.</summary>
    public IEnumerable<RelayRole> Shared() => sessions.Active.Concat(sessions.JustCommitted).Where(IsShared).Select(Of);

    private bool IsShared(BlobSession session) => session.Role.Path.Count > 0 || (session.IsOrigin && sessions.IsShared);
}
