using System.Text.Json.Nodes;
using Peili.LocalCluster;

namespace Peili.Operator.Tests.Features.Monitoring.RealNodes;

/// <summary>Evaluates the panels of config/grafana as Grafana does, for a time range that covers the whole test.</summary>
internal sealed class Dashboards(PrometheusServer prometheus)
{
    private static readonly TimeSpan s_range = TimeSpan.FromMinutes(30);

    private static readonly JsonNode[] s_panels =
    [
        .. from file in Directory.GetFiles(Checkout.PathOf("config", "grafana"), "*.json")
           from panel in JsonNode.Parse(File.ReadAllText(file))!["panels"]!.AsArray()
           select panel,
    ];

    /// <summary>Returns the sum of a panel's series at this moment; null if it shows none.</summary>
    /// <param name="title">The panel.</param>
    /// <param name="registry">The value of the variable <c>$registry</c>.</param>
    public async Task<double?> ReadAsync(string title, string registry = ".*")
    {
        var panel = s_panels.Where(panel => (string?)panel["title"] == title).ShouldHaveSingleItem(title);
        var target = panel["targets"]!.AsArray().ShouldHaveSingleItem(title)!;
        if ((string?)panel["type"] == "stat")
        {
            // A range query would go on showing the last value of a series that has ended.
            ((bool?)target["instant"]).ShouldBe(true, title);
        }

        var series = await prometheus.QueryAsync(QueryOf(target, registry));
        return series.Count == 0 ? null : series.Values.Sum();
    }

    /// <summary>Evaluates every query, and returns the panel and the legend of those that show no number.</summary>
    public async Task<List<string>> FindEmptyAsync()
    {
        var empty = new List<string>();
        foreach (var panel in s_panels)
        {
            foreach (var target in panel["targets"]!.AsArray())
            {
                if ((await prometheus.QueryRangeAsync(QueryOf(target!, ".*"), s_range)).Count == 0)
                {
                    empty.Add($"{panel["title"]}: {target!["legendFormat"]}");
                }
            }
        }

        return empty;
    }

    private static string QueryOf(JsonNode target, string registry) => ((string)target["expr"]!)
        .Replace("$registry", registry, StringComparison.Ordinal)
        .Replace("$__range", $"{s_range.TotalMinutes}m", StringComparison.Ordinal)
        .Replace("$__rate_interval", "1m", StringComparison.Ordinal);
}
