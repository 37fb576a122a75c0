using Peili.Bench.Results;

namespace Peili.Bench.Herd;

/// <summary>Measures a rollout on equal thin links from a registry without a limit, where a mirror can only cost time.</summary>
internal static class ThinLinks
{
    private const long LinkBits = 20_000_000;
    private const int Rounds = 3;

    /// <summary>Leaves the links thin.</summary>
    public static async Task<Figure[]> RunAsync(HerdCluster herd, string key, PageTable table, CancellationToken cancellationToken)
    {
        herd.LayerSizes = [10_000_000, 5_000_000, 3_000_000, 1_500_000, 500_000];
        await herd.Upstream.Machine.LimitSendingAsync(null, cancellationToken);
        foreach (var node in herd.Nodes)
        {
            await node.Machine.LimitSendingAsync(LinkBits, cancellationToken);
            await node.Machine.LimitReceivingAsync(LinkBits, cancellationToken);
        }

        var control = await herd.PullAsync(herd.Nodes, withAgents: false, cancellationToken);
        List<HerdPull> pulls = [];
        while (pulls.Count < Rounds)
        {
            pulls.Add(await herd.PullAsync(herd.Nodes, withAgents: true, cancellationToken));
        }

        table.Add("20 MB over links of 20 Mbit/s, from a registry without a limit", HerdPull.Describe([control]), HerdPull.Describe(pulls));
        var late = pulls.Select(pull => pull.Unpacked.TotalSeconds).Median() - (1.25 * control.Unpacked.TotalSeconds);
        var downloads = pulls.Select(pull => pull.UpstreamRatio).Median();
        return
        [
            new($"{key}.thin.late_s", "links of 20 Mbit/s: time beyond 1.25 x that without agents", late, "s", Target.AtMost(2)),
            new($"{key}.thin.upstream_ratio", "links of 20 Mbit/s: downloads", downloads, "x", Target.AtMost(1.1)),
        ];
    }
}
