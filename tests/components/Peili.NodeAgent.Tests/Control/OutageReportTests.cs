using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Tests.Control;

/// <summary>How much of an outage an agent reports, and how often.</summary>
public sealed class OutageReportTests
{
    private static readonly RegistryStatus s_up = new("docker.io", true, DateTimeOffset.UnixEpoch, null, null);
    private static readonly RegistryStatus s_down = s_up with { IsUp = false, Reason = "RateLimited", Message = "429" };

    [Theory]
    [InlineData(3, 300)]
    [InlineData(5000, 2)]
    public void Flapping_registry_is_announced_less_often_in_a_large_cluster(int members, int announcements)
    {
        var time = new FakeTimeProvider();
        var damper = new OutageDamper(time);
        damper.TryAnnounce([s_up], [], () => members).ShouldBeFalse();

        var announced = new List<int>();
        for (var tick = 0; tick < 300; tick++, time.Advance(TimeSpan.FromSeconds(2)))
        {
            if (damper.TryAnnounce([tick % 2 == 0 ? s_down : s_up], [], () => members))
            {
                announced.Add(tick);
            }
        }

        (announced[0], announced.Count).ShouldBe((0, announcements));
    }

    [Fact]
    public void A_refusal_is_announced_once()
    {
        var time = new FakeTimeProvider();
        var damper = new OutageDamper(time);
        damper.TryAnnounce([s_down], [], () => 0).ShouldBeTrue();

        damper.TryAnnounce([s_down], ["docker.io/team/app:1"], () => 0).ShouldBeTrue();
        damper.TryAnnounce([s_down], ["docker.io/team/app:1"], () => 0).ShouldBeFalse();
    }

    [Fact]
    public void Report_is_bounded_and_keeps_outages_and_their_cause()
    {
        var down = s_down with { Registry = "z.test", Message = $"{new string('x', 5000)}: 429" };

        var report = UpstreamReports.Of([.. Enumerable.Range(0, 100).Select(number => s_up with { Registry = $"r{number}.test" }), down]);

        (report.Count, report[0].Registry, report[0].Message.Length).ShouldBe((16, "z.test", 512));
        report[0].Message.ShouldEndWith(": 429");
    }
}
