using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Worst;

namespace Peili.Pulls.Tests;

/// <summary>
/// The short form of <c>make bench ARGS=worst</c>, in counts. FetchPolicyTests checks the durations on virtual time.
/// </summary>
public sealed class WorstTests
{
    private const long ImageBytes = WorstCluster.Layers * WorstCluster.LayerSize;

    /// <summary>The fault, and the least that upstream has to send. At 100 kB/s, a megabyte from the holder is ten lost seconds.</summary>
    private static readonly (string Fault, long MinUpstreamBytes)[] s_faults =
    [
        ("the holder sends 100 kB/s", ImageBytes - 1_000_000),
        ("the origin gets nothing", ImageBytes),
        ("the holder's disk lost half of a layer", WorstCluster.LayerSize),
    ];

    public static TheoryData<ContainerdRelease> Releases =>
        TestScope.IsAll ? [ContainerdRelease.V1_7, ContainerdRelease.V2_1] : [ContainerdRelease.V2_1];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_faulty_peer_fails_no_pull_and_is_left_for_upstream(ContainerdRelease release)
    {
        Assert.SkipWhen(Cluster.WhyNot(release) is not null, Cluster.WhyNot(release) ?? string.Empty);
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await WorstCluster.StartAsync(release, pieces: false, cancellation);
        foreach (var (name, minUpstreamBytes) in s_faults)
        {
            var result = await cluster.RunAsync(WorstFaults.All.Single(fault => fault.Name == name), cancellation);

            var pull = await cluster.ReadPullAsync(cancellation);
            var details = $"{name}: {result.With.TotalSeconds:0.0} s, without an agent {result.Without.TotalSeconds:0.0} s\n{pull}";
            TestContext.Current.SendDiagnosticMessage(details);
            long Bytes(string source) => pull.GetProperty($"{source}Bytes").GetInt64();
            cluster.FailedPulls.ShouldBe(0, details);
            Bytes("upstream").ShouldBeGreaterThanOrEqualTo(minUpstreamBytes, details);
            (Bytes("peer") + Bytes("relay") + Bytes("upstream")).ShouldBeInRange(ImageBytes, ImageBytes + (ImageBytes / 10), details);
            pull.GetProperty("upstreamReasons").EnumerateObject().ShouldContain(reason => reason.Name != "NotInCluster", details);
        }
    }
}
