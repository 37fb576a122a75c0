using Peili.Bench.Results;

namespace Peili.Bench.Field;

/// <summary>One measurement of <c>make bench ARGS=field</c>, and its targets.</summary>
/// <param name="Network">The network.</param>
/// <param name="Shape">The name of the images' shape.</param>
/// <param name="Images">The number of images that each node pulls at once.</param>
/// <param name="Layers">The layers of each image.</param>
/// <param name="Situation">The state of holder and registry.</param>
internal sealed record FieldRow(FieldNetwork Network, string Shape, int Images, int Layers, FieldSituation Situation)
{
    private static readonly (string Name, int Images, int Layers)[] s_shapes =
        [("layers5", 1, 5), ("layers40", 1, 40), ("layers100", 1, 100), ("images20", 20, 2)];

    public static IEnumerable<FieldRow> All =>
        from network in FieldNetwork.All
        from shape in s_shapes
        from situation in Enum.GetValues<FieldSituation>()
        select new FieldRow(network, shape.Name, shape.Images, shape.Layers, situation);

    public string Name => $"{Network.Name}.{Shape}.{Situation.ToString().ToLowerInvariant()}";

    /// <summary>Returns the row's figures with their targets.</summary>
    public IEnumerable<Figure> Judge(FieldPulls with, FieldPulls without)
    {
        yield return new Figure($"field.{Name}.failed", "failed pulls", with.Errors.Count, "pulls", Target.AtMost(0));
        if (Network.Zones > 1)
        {
            // Once for each zone without the source. IP headers, acknowledgements and TLS add a tenth.
            var crossings = Target.AtMost(1.25 * (Network.Zones - 1));
            yield return new Figure($"field.{Name}.crossed_x", "bytes between zones", with.CrossedRatio, "x", crossings);
        }

        if (Situation != FieldSituation.Outage)
        {
            var downloads = (Network.HasThinInterconnect ? Network.Zones : 1) - (Situation == FieldSituation.Warm ? 1 : 0);
            var time = Target.AtMost((1.2 * without.Duration.TotalSeconds) + 2);
            var bytes = Target.AtMost(downloads + 0.1);
            yield return new Figure($"field.{Name}.upstream_x", "upstream's bytes", with.UpstreamRatio, "x", bytes);
            yield return new Figure($"field.{Name}.time_s", "the last pull", with.Duration.TotalSeconds, "s", time);
        }
    }
}
