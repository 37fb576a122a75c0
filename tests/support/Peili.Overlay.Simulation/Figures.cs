using System.Globalization;
using System.Text;

namespace Peili.Overlay.Simulation;

/// <summary>The figures of a run, by name, with the targets of those that have one. Scenarios may add to them side by side.</summary>
internal sealed class Figures(TextWriter output)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<string, (double Value, double? AtMost)> figures = new(StringComparer.Ordinal);

    private readonly SortedDictionary<string, string> explanations = new(StringComparer.Ordinal);

    public double this[string name] => figures[name].Value;

    public bool Contains(string name) => figures.ContainsKey(name);

    /// <summary>The lines of those that exceed their target, or were not measured.</summary>
    public IEnumerable<string> Missed => figures.Where(figure => IsMissed(figure.Value)).Select(figure => Line(figure.Key));

    public void Add(string name, double value, double? atMost = null)
    {
        lock (gate)
        {
            figures[name] = (value, atMost);
            output.WriteLine(Line(name));
        }
    }

    /// <summary>Says from what a figure was computed.</summary>
    public void Explain(string name, string text)
    {
        lock (gate)
        {
            explanations[name] = text;
            output.WriteLine($"  {text}");
        }
    }

    /// <summary>One flat object of numbers, and of what explains them.</summary>
    public string ToJson()
    {
        var json = new StringBuilder("{\n");
        foreach (var (name, text) in explanations)
        {
            json.Append(CultureInfo.InvariantCulture, $"  \"{name}\": \"{text}\",\n");
        }

        foreach (var (name, figure) in figures)
        {
            var value = double.IsFinite(figure.Value) ? figure.Value.ToString("0.###", CultureInfo.InvariantCulture) : "null";
            json.Append(CultureInfo.InvariantCulture, $"  \"{name}\": {value},\n");
        }

        return json.Remove(json.Length - 2, 1).Append('}').Append('\n').ToString();
    }

    private static bool IsMissed((double Value, double? AtMost) figure) => figure.AtMost is { } atMost && !(figure.Value <= atMost);

    private string Line(string name)
    {
        var (value, atMost) = figures[name];
        var verdict = atMost is null ? "" : !IsMissed(figures[name]) ? string.Create(CultureInfo.InvariantCulture, $"at most {atMost:0.###}")
            : string.Create(CultureInfo.InvariantCulture, $"MISSED, at most {atMost:0.###}");
        return string.Create(CultureInfo.InvariantCulture, $"{name,-36} {value,14:0.###}  {verdict}");
    }
}
