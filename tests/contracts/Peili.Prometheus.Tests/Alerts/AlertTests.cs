namespace Peili.Prometheus.Tests.Alerts;

/// <summary>The alerts, evaluated by promtool on virtual time.</summary>
[Tier(Tier.E2E)]
public sealed class AlertTests
{
    public static TheoryData<string> Alerts =>
        [.. Timeline.Rules["groups"]!.AsArray().SelectMany(group => group!["rules"]!.AsArray()).Select(rule => (string)rule!["alert"]!)];

    [Theory]
    [MemberData(nameof(Alerts))]
    public async Task An_alert_fires_alone_for_its_fault_and_clears_after_it(string alert)
    {
        const int Begin = 10;
        const int End = 130;
        const int Steps = 170;
        Assert.SkipWhen(Timeline.WhyNot is not null, Timeline.WhyNot ?? "");

        // That one looks back for a day, and waits for another.
        var timeline = CreateHealthy(TimeSpan.FromMinutes(alert == "PeiliNothingSaved" ? 30 : 2), Steps);
        AlertFaults.ByAlert[alert](timeline, index => index is >= Begin and < End);

        timeline.ExpectFiring(Begin - 1);
        timeline.ExpectFiring(End - 1, alert);
        timeline.ExpectFiring(Steps);
        timeline.ExpectEverFiring(alert);
        await timeline.RunAsync();
    }

    [Fact]
    public async Task No_alert_fires_on_an_ordinary_day()
    {
        const int Minutes = 24 * 60;
        Assert.SkipWhen(Timeline.WhyNot is not null, Timeline.WhyNot ?? "");
        var timeline = CreateHealthy(TimeSpan.FromMinutes(1), Minutes);

        // Every two hours a node reboots for three minutes.
        Recur(120, 3, "PeiliAgentDown", "PeiliAgentNotReady", "PeiliContainerdDisconnected", "PeiliOverlaySplit", "PeiliAgentJobFailing");

        // Nodes join all day. Some wait for their remediation.
        Recur(20, 4, "PeiliNodesNotReady");
        Recur(180, 10, "PeiliNodeNeedsConfiguration");

        // Rollouts keep the nodes and the operator busy, and a registry stumbles.
        Recur(60, 2, "PeiliSlowLookups", "PeiliTransfersFail", "PeiliAgentStalls", "PeiliOperatorQueueStuck", "PeiliUpstreamDown");
        Recur(360, 1, "PeiliHostsRewritten", "PeiliLoadedImageLost");

        // The control plane is upgraded.
        Recur(720, 2, "PeiliOperatorNoLeader", "PeiliApiServerRefuses", "PeiliOperatorReconcileFails");

        // Neither a pool in the mode Inspect nor a node that cannot have an agent is a fault.
        timeline.SetGauge(AlertFaults.Nodes("compatible", ready: "inspecting"), _ => 5);
        timeline.SetGauge(AlertFaults.Nodes("unsupported", ready: "false"), _ => 2);

        timeline.ExpectEverFiring();
        await timeline.RunAsync();

        void Recur(int period, int duration, params string[] faults)
        {
            foreach (var fault in faults)
            {
                AlertFaults.ByAlert[fault](timeline, minute => minute % period >= period - duration);
            }
        }
    }

    private static Timeline CreateHealthy(TimeSpan step, int steps)
    {
        var timeline = new Timeline(step, steps);
        foreach (var setSeries in AlertFaults.ByAlert.Values)
        {
            setSeries(timeline, _ => false);
        }

        return timeline;
    }
}
