using System.Globalization;
using System.Text;

namespace Peili.Bench.Herd;

/// <summary>Draws two rollouts as an SVG, above one time axis. Each node has a lane that shows its bytes by their source.</summary>
internal sealed class HerdPicture
{
    private const double Width = 860;
    private const double AxisLeft = 64;
    private const double AxisWidth = 770;
    private const double LegendHeight = 56;
    private const double HeadingHeight = 30;
    private const double LaneHeight = 18;
    private const double LaneGap = 4;
    private const double AxisHeight = 30;
    private const int TickSeconds = 20;

    private const string Style =
        """
        text{font:12px system-ui,sans-serif;fill:#24292f}.title{font-weight:600;font-size:14px}.label{fill:#57606a}
        .axis{stroke:#57606a}.registry{fill:#bc4c00}.peers{fill:#0969da}.page{fill:#fff}
        @media(prefers-color-scheme:dark){text{fill:#e6edf3}.label{fill:#9198a1}
        .axis{stroke:#9198a1}.registry{fill:#db6d28}.peers{fill:#4493f8}.page{fill:#0d1117}}
        """;

    private readonly StringBuilder _body = new();
    private readonly TimeSpan _span;
    private double _top = LegendHeight;

    private HerdPicture(TimeSpan span) => _span = span;

    /// <summary>Returns the picture. Its headings have the same figures as the rollouts' cells in the manual's table.</summary>
    public static string Draw(string title, HerdPull withAgents, HerdPull withoutAgents)
    {
        var picture = new HerdPicture(new[] { withAgents.Unpacked, withoutAgents.Unpacked }.Max());
        picture.DrawLegend(title);
        picture.DrawRollout("With Peili", withAgents);
        picture.DrawRollout("Without Peili", withoutAgents);
        picture.DrawAxis();
        return picture.ToSvg(title);
    }

    private void DrawLegend(string title)
    {
        Add($"""<text class="title" x="12" y="20">{title}</text>""");
        Add($"""<text x="12" y="41">A lane's height is the part of the image that the node has:</text>""");
        Add($"""<rect class="registry" x="390" y="32" width="10" height="10"/><text x="405" y="41">from the registry</text>""");
        Add($"""<rect class="peers" x="530" y="32" width="10" height="10"/><text x="545" y="41">from other nodes</text>""");
    }

    private void DrawRollout(string name, HerdPull rollout)
    {
        _top += HeadingHeight;
        Add($"""<text class="title" x="12" y="{_top - 8:0}">{name}: {HerdPull.Describe([rollout])}</text>""");
        for (var node = 0; node < rollout.Pulls.Count; node++)
        {
            DrawLane(rollout, node);
            _top += LaneHeight + LaneGap;
        }
    }

    private void DrawLane(HerdPull rollout, int node)
    {
        Add($"""<text class="label" x="12" y="{_top + LaneHeight - 4:0}">node {node + 1}</text>""");
        DrawArea("peers", rollout, sample => sample.Nodes[node].Bytes);

        // An agent counts bytes a moment before containerd has written them, so the difference can be negative.
        DrawArea("registry", rollout, sample => Math.Max(0, sample.Nodes[node].Bytes - sample.Nodes[node].FromPeers));
    }

    private void DrawArea(string style, HerdPull rollout, Func<HerdSample, long> bytesOf)
    {
        var bottom = _top + LaneHeight;
        var outline = new StringBuilder();
        foreach (var sample in rollout.Samples)
        {
            var share = Math.Min(1, (double)bytesOf(sample) / rollout.ImageBytes);
            outline.Append(CultureInfo.InvariantCulture, $"L{ToX(sample.At):0.#},{bottom - (share * LaneHeight):0.#}");
        }

        Add($"""<path class="{style}" d="M{AxisLeft:0},{bottom:0}{outline}V{bottom:0}z"/>""");
    }

    private void DrawAxis()
    {
        Add($"""<path class="axis" d="M{AxisLeft:0},{_top:0}h{AxisWidth:0}"/>""");
        for (var seconds = 0; seconds <= _span.TotalSeconds; seconds += TickSeconds)
        {
            var x = ToX(TimeSpan.FromSeconds(seconds));
            Add($"""<path class="axis" d="M{x:0.#},{_top:0}v5"/>""");
            Add($"""<text class="label" text-anchor="middle" x="{x:0.#}" y="{_top + 18:0}">{seconds} s</text>""");
        }

        _top += AxisHeight;
    }

    private string ToSvg(string title) => string.Create(
        CultureInfo.InvariantCulture,
        $"""
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {Width:0} {_top:0}" role="img" aria-label="{title}">
        <style>{Style}</style>
        <rect class="page" width="{Width:0}" height="{_top:0}"/>
        {_body}</svg>

        """);

    private double ToX(TimeSpan at) => AxisLeft + (at / _span * AxisWidth);

    private void Add(FormattableString element) => _body.Append(element.ToString(CultureInfo.InvariantCulture)).Append('\n');
}
