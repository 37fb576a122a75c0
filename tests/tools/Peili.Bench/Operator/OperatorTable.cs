using System.Globalization;
using Peili.Bench.Results;

namespace Peili.Bench.Operator;

/// <summary>Selects the figures of <c>make bench ARGS=operator</c> that the manual shows.</summary>
internal static class OperatorTable
{
    public static PageTable Create(int nodes, IReadOnlyList<Figure> figures)
    {
        var table = new PageTable(string.Create(CultureInfo.InvariantCulture, $"the operator, with {nodes:N0} nodes"), "result");
        table.Add("from its start until it has asked every agent", PageTable.Seconds(Find("resync.s")));
        table.Add("from a node's new verdict until its status shows it", PageTable.Seconds(Find("agent_change.s")));
        table.Add("its writes to the API server in an idle minute", Format("idle_writes"));
        table.Add("its writes a second while a twentieth of the nodes join", Format("join.writes_s"));
        table.Add("an ImageSet of ten images, which a tenth of the nodes lack", PageTable.Seconds(Find("images.s")));
        table.Add("its peak memory in the steps above", $"{Format("images.rss.mib")} MiB");
        table.Add("its peak memory with ImageSets that follow two workloads for each node", $"{Format("workloads.rss.mib")} MiB");
        return table;

        double Find(string key) => figures.Single(figure => figure.Key == $"operator.{nodes}.{key}").Value;

        string Format(string key) => Find(key).ToString("0", CultureInfo.InvariantCulture);
    }
}
