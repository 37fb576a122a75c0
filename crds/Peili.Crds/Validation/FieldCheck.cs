using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>Looks at fields and gathers what is wrong.</summary>
internal sealed class FieldCheck
{
    private const int MaxLabelKey = 317;

    private static readonly ConcurrentDictionary<string, Regex> s_patterns = new(StringComparer.Ordinal);
    private readonly List<ValidationError> _errors = [];

    public IReadOnlyList<ValidationError> Errors => _errors;

    /// <summary>Adds an error for each field of the spec that could not be read. Unreadable fields of the status are written again.</summary>
    public void IsReadable(ApiObject of)
    {
        foreach (var path in of.Unreadable.Where(path => !path.StartsWith("status", StringComparison.Ordinal)))
        {
            Holds(path, holds: false, Messages.Supported);
        }
    }

    /// <summary>Whether a text is as a pattern says. In .NET, unlike RE2, $ is before a last line break, too.</summary>
    public static bool Matches(string pattern, string text) =>
        text is not [.., '\n'] && s_patterns.GetOrAdd(pattern, static pattern => new Regex(pattern, Patterns.Options, Timeout.InfiniteTimeSpan)).IsMatch(text);

    public void Holds(string path, bool holds, string message)
    {
        if (!holds)
        {
            _errors.Add(new ValidationError(path, message));
        }
    }

    public bool Matches(string path, string text, string pattern, string message)
    {
        var matches = Matches(pattern, text);
        Holds(path, matches, message);
        return matches;
    }

    public void MatchesIfAny(string path, string? text, string pattern, string message) =>
        Holds(path, string.IsNullOrEmpty(text) || Matches(pattern, text), message);

    public void AllMatch(string path, IEnumerable<string> texts, string pattern, string message) =>
        Each(path, texts, (item, text) => Matches(item, text, pattern, message));

    public void AreLabelKeys(string path, IEnumerable<string> names) =>
        Holds(path, names.All(name => name.Length <= MaxLabelKey && Matches(Patterns.LabelKey, name)), Patterns.LabelKeyMessage);

    public static void Each<T>(string path, IEnumerable<T> items, Action<string, T> check)
    {
        foreach (var (index, item) in items.Index())
        {
            check($"{path}[{index}]", item);
        }
    }
}
