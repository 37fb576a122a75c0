using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Tests.Pulls;

public sealed class SlowParentsTests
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
        var pull = new Pull(ContentRequest.Parse("registry.test/app:1")!, isRetry: false, time);
        var slow = new SlowParents(time, NullLogger<SlowParents>.Instance);
        time.Advance(TimeSpan.FromSeconds(2));
        pull.AddBytes(TransferSource.Relay, megabytesBefore * Megabyte);
        slow.Suspect(peer, leftBy: pull);

        time.Advance(TimeSpan.FromSeconds(seconds));
        pull.AddBytes(TransferSource.None, megabytesSince * Megabyte);

        slow.ListLeft(pull).ShouldBe([peer.Name]);
        slow.ListConfirmed().Contains(peer.Name).ShouldBe(isConfirmed);
        time.Advance(TimeSpan.FromMinutes(1));
        slow.Contains(peer).ShouldBeFalse();
    }

    [Fact]
    public void A_parents_report_survives_its_header_and_further_fields_and_damage_never_throws()
    {
        var random = new Random(1);
        for (var round = 0; round < 1000; round++)
        {
            var elapsed = TimeSpan.FromMilliseconds(random.Next());
            var report = new ParentReport((RelayLimit)random.Next(4), random.NextInt64(), random.NextInt64(), elapsed);
            var header = report.ToString();
            ParentReport.Parse(header).ShouldBe(report);
            ParentReport.Parse($"{header} later").ShouldBe(report);

            var damage = random.GetItems(["-", "x", ".", new string('9', 20)], 1)[0];
            ParentReport.Parse(header.Insert(random.Next(header.Length), damage)).ShouldBeNull();
        }
    }
}
