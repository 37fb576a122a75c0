using System.Net;
using Peili.AgentApi.Reports.Status;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary>What to do about what an agent's status shows.</summary>
internal static class StatusAdvice
{
    /// <summary>Members named in one sentence.</summary>
    private const int MaxNamed = 5;

    private const string NotTimeValid = "notTimeValid";

    /// <summary>One sentence for each thing that is wrong; none when all is well.</summary>
    public static IEnumerable<string> For(AgentStatus status)
    {
        if (!status.Containerd.Connected)
        {
            yield return "check that containerd is running (systemctl status containerd) and that the agent's --containerd-socket is correct; peili-agent check finds the cause";
        }

        var overlay = status.Overlay;
        var hasTimeRefusals = overlay.Refused.ContainsKey(NotTimeValid);
        if (overlay.Members.Count == 0 && !hasTimeRefusals)
        {
            yield return "unless this is the only node, set --seed HOST:PORT or --seed-file to another agent, and open UDP and TCP of the peer port in both directions";
        }

        if (Names(overlay.Members, member => member is { State: "dead" } or { State: "suspect", Condition: null }) is { } silent)
        {
            yield return $"check that the agent of {silent} is running: peili-agent status on that node, or kubectl -n peili-system get pods -o wide";
        }

        if (Names(overlay.Members, member => member is { State: not ("dead" or "left"), Condition: "UdpBlocked" }) is { } blocked)
        {
            yield return $"open UDP {Port(overlay.Address)} in both directions between this node and {blocked}: only TCP works"
                + (IsFromEverybody(overlay.Members) ? "; all nodes are affected, so check the firewall of this node first" : string.Empty);
        }

        if (Names(overlay.Members, member => member.Condition == "Unreachable") is { } unreachable)
        {
            yield return $"open TCP and UDP {Port(overlay.Address)} between this node and {unreachable}: only other nodes get through";
        }

        if (Names(overlay.Members, member => member is { State: not ("dead" or "left"), Condition: "Avoided" }) is { } avoided)
        {
            yield return $"see the agent's log on {avoided}: requests to it failed, so other nodes are preferred for a while";
        }

        if (overlay.Dropped.Any(dropped => dropped is { Key: "unknownKey" or "forged", Value: > 0 }))
        {
            yield return "use the same --cluster-key-file for all agents; datagrams encrypted with other keys were dropped";
        }

        if (hasTimeRefusals)
        {
            yield return "check the clocks of the nodes, and the dates of --tls-cert; certificates were not yet valid, or had expired";
        }

        if (overlay.Refused.Keys.Any(reason => reason != NotTimeValid))
        {
            yield return "use certificates of the same CA for all agents (--tls-ca, --tls-cert, --tls-key); the log names the rejected peers";
        }
    }

    private static bool IsFromEverybody(IReadOnlyList<MemberReport> members) =>
        members.Where(member => member.State is not ("dead" or "left")).ToArray() is { Length: > 1 } live && live.All(member => member.Condition == "UdpBlocked");

    private static string Port(string? address) => IPEndPoint.TryParse(address ?? string.Empty, out var endPoint) ? $"{endPoint.Port}" : $"{CommonOptions.DefaultPeerPort}";

    private static string? Names(IReadOnlyList<MemberReport> members, Func<MemberReport, bool> isMeant)
    {
        string[] names = [.. members.Where(isMeant).Select(member => member.Name)];
        return names.Length == 0 ? null : NameList.Join(names, MaxNamed);
    }
}
