using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>Fakes so many members that an agent takes its cluster for a large one. They refuse connections.</summary>
internal static class LargeCluster
{
    public static IServiceCollection AddMadeUpMembers(this IServiceCollection services) =>
        services.AddSingleton<OtherMembers>(provider => () => [.. provider.GetRequiredService<ClusterOverlay>().Others, .. MakeUp()]);

    private static IEnumerable<OverlayMember> MakeUp() => Enumerable.Range(0, HolderSearch.MaxAskedAtOnce + 1).Select(number =>
        new OverlayMember(
            $"made-up-{number}", PeerAddress.From(new IPEndPoint(IPAddress.Loopback, 1)), "b", "0.10.0", 1, 1, MemberState.Alive,
            MemberStatus.Ready, UdpBlocked: false, Avoided: false));
}
