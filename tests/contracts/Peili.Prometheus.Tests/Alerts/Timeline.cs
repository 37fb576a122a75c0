using System.Globalization;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Processes;
using Peili.Prometheus.Tests.Manifests;
using Peili.TestSupport.Files;

namespace Peili.Prometheus.Tests.Alerts;

/// <summary>Series on promtool's virtual time, and the alerts that config/prometheus/rules.yaml is to raise for them.</summary>
/// <param name="step">The time between two samples, and between two evaluations.</param>
/// <param name="steps">The length of the timeline.</param>
internal sealed class Timeline(TimeSpan step, int steps)
{
    private readonly Dictionary<string, Func<int, double?>> _series = new(StringComparer.Ordinal);
    private readonly JsonArray _expectations = [];

    public static string? WhyNot => Tools.TryFind("promtool") is null ? "promtool is not installed" : null;

    /// <summary>The rule groups, as Prometheus reads them.</summary>
    public static JsonNode Rules =>
        YamlDocuments.Read(File.ReadAllText($"{AppContext.BaseDirectory}/config/prometheus/rules.yaml"))[0]["spec"]!;

    /// <summary>Sets a gauge by its value at each step; null while it is absent.</summary>
    public void SetGauge(string series, Func<int, double?> valueAt)
    {
        // The programs' tests compare the page of metrics with what they export, and this compares the series with that page.
        PromQuery.Check(series);
        _series[series] = valueAt;
    }

    /// <summary>Sets a counter by its gain in each second of a step.</summary>
    public void SetCounter(string series, Func<int, double> rateAt)
    {
        var totals = new double[steps + 1];
        for (var index = 1; index <= steps; index++)
        {
            totals[index] = totals[index - 1] + (rateAt(index) * step.TotalSeconds);
        }

        SetGauge(series, index => totals[index]);
    }

    /// <summary>Expects exactly these alerts to fire at a step.</summary>
    public void ExpectFiring(int index, params string[] alerts) => Expect("""ALERTS{alertstate="firing"}""", index, alerts);

    /// <summary>Expects exactly these alerts to have fired at any time.</summary>
    public void ExpectEverFiring(params string[] alerts) =>
        Expect($$"""count_over_time(ALERTS{alertstate="firing"}[{{TimeOf(steps)}}])""", steps, alerts);

    /// <summary>Runs promtool, and fails with its report.</summary>
    public async Task RunAsync()
    {
        var inputs = _series.Select(series => new JsonObject { ["series"] = series.Key, ["values"] = ValuesOf(series.Value) });
        var test = new JsonObject
        {
            ["interval"] = TimeOf(1),
            ["input_series"] = new JsonArray([.. inputs]),
            ["promql_expr_test"] = _expectations,
        };
        using var directory = new TestDirectory();
        var file = new JsonObject
        {
            ["rule_files"] = new JsonArray(directory.Write("rules.yaml", Rules.ToJsonString())),
            ["evaluation_interval"] = TimeOf(1),
            ["tests"] = new JsonArray(test),
        };

        var result = await Command.RunAsync(
            "promtool", ["test", "rules", directory.Write("test.yaml", file.ToJsonString())], "", TestContext.Current.CancellationToken);

        result.ExitCode.ShouldBe(0, result.Output + result.Error);
    }

    private void Expect(string query, int index, string[] alerts)
    {
        var samples = alerts.Select(alert => new JsonObject { ["labels"] = $$"""{alertname="{{alert}}"}""", ["value"] = 1 });
        _expectations.Add(new JsonObject
        {
            ["expr"] = $"group by (alertname) ({query})",
            ["eval_time"] = TimeOf(index),
            ["exp_samples"] = new JsonArray([.. samples]),
        });
    }

    private string TimeOf(int index) => $"{(int)step.TotalSeconds * index}s";

    /// <summary>Prometheus marks a series as stale as soon as a scrape lacks it.</summary>
    private string ValuesOf(Func<int, double?> valueAt) => string.Join(
        ' ', Enumerable.Range(0, steps + 1).Select(index => valueAt(index)?.ToString("0.###", CultureInfo.InvariantCulture) ?? "stale"));
}
