using Peili.AgentApi.Reports.Status;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.Overlay;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>Gathers what <c>/status</c> says of the overlay.</summary>
internal sealed class OverlayReport(
    ClusterOverlay overlay, ClusterKeysFile keys, Announcements announcements, OtherMembers others, Refusals? refusals = null)
{
    public OverlayStatus Read()
    {
        var counters = overlay.Node?.Counters;
        var unreachable = overlay.Node?.GetUnreachable() ?? [];
        var members = others().OrderBy(member => member.Name, StringComparer.Ordinal);
        return new OverlayStatus(
            overlay.AdvertisedAddress?.ToString(),
            overlay.Zone,
            !keys.Current.IsEmpty,
            overlay.Node?.NameTakenBy?.ToString(),
            announcements.Count,
            counters?.Lookups ?? 0,
            counters?.LookupsHedged ?? 0,
            counters?.Deaths ?? 0,
            counters is null ? 0 : counters.DatagramBytesSent + counters.BulkBytesSent,
            Enum.GetValues<DropReason>().Where(reason => counters?.Dropped(reason) > 0).ToDictionary(NameOf, reason => counters!.Dropped(reason)),
            refusals?.Counts.ToDictionary(refused => NameOf(refused.Key), refused => refused.Value) ?? [],
            [.. members.Select(member => ReportOf(member, unreachable.Contains(member.Name)))]);
    }

    private static MemberReport ReportOf(OverlayMember member, bool isUnreachable) => new(
        member.Name, member.Address.ToString(), member.Zone, member.Version, NameOf(member.State), NameOf(member.Status),
        isUnreachable ? "Unreachable" : ConditionOf(member));

    private static string? ConditionOf(OverlayMember member) => member switch
    {
        { UdpBlocked: true } => nameof(OverlayMember.UdpBlocked),
        { Avoided: true } => nameof(OverlayMember.Avoided),
        _ => null,
    };

    /// <summary>As JSON writes names here: alive, unknownKey.</summary>
    private static string NameOf<T>(T value)
        where T : struct, Enum => Enum.GetName(value) is { } name ? char.ToLowerInvariant(name[0]) + name[1..] : value.ToString();
}
