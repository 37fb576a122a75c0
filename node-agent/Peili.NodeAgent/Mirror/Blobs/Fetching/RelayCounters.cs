using System.Diagnostics.Metrics;
using Peili.NodeAgent.Common;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>What this node's requests for blobs on their way came to, since start. Safe for use by many threads.</summary>
internal sealed class RelayCounters(AgentMeters meters)
{
    private readonly long[] _roles = new long[Enum.GetValues<RoleKind>().Length];
    private readonly long[] _stalls = new long[Enum.GetValues<RelayStall>().Length];
    private readonly Histogram<double> _wait = meters.Agent.CreateHistogram(
        "peili.agent.relay.wait",
        "s",
        "Time that a request waited for a source in a cold start, by result.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 5, 10, 20] });

    /// <summary>A tracker gave this node a role.</summary>
    public void CountRole(RoleKind kind) => Interlocked.Increment(ref _roles[(int)kind]);

    /// <summary>A source did not go on.</summary>
    public void CountStall(RelayStall stall) => Interlocked.Increment(ref _stalls[(int)stall]);

    /// <summary>A request waits no more.</summary>
    public void RecordWait(TimeSpan wait, bool isFound) => _wait.Record(wait.TotalSeconds, new KeyValuePair<string, object?>("result", isFound ? "source" : "upstream"));

    /// <summary>How often this node was given a role.</summary>
    public long Roles(RoleKind kind) => Interlocked.Read(ref _roles[(int)kind]);

    /// <summary>How often a source did not go on.</summary>
    public long Stalls(RelayStall stall) => Interlocked.Read(ref _stalls[(int)stall]);
}
