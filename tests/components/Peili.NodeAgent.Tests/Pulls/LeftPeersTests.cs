using System.Net;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Tests.Pulls;

public sealed class LeftPeersTests
{
    private const long Megabyte = 1_000_000;

    [Theory]
    [InlineData(2, 10, 1.0, true)]
    [InlineData(8, 5, 1.0, false)] // hardly faster
    [InlineData(0, 3, 2.0, false)] // it had only waited, and its own link is poor
    [InlineData(2, 1, 0.1, false)] // one step of containerd
    [InlineData(2, 900, 30.0, false)] // faster only much later
    public void Peer_is_confirmed_only_if_leaving_it_has_helped(int megabytesBefore, int megabytesSince, double seconds, bool isConfirmed)
    {
        var time = new FakeTimeProvider();
        var peer = new Peer("slow", new IPEndPoint(IPAddress.Loopback, 1));
        var left = new LeftPeers(time);
        time.Advance(TimeSpan.FromSeconds(2));
        left.Add(peer, megabytesBefore * Megabyte);

        time.Advance(TimeSpan.FromSeconds(seconds));
        left.RecordProgress((megabytesBefore + megabytesSince) * Megabyte);

        left.All.ShouldBe([peer]);
        left.Confirmed.Contains(peer).ShouldBe(isConfirmed);
    }
}
