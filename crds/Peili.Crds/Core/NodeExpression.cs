using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>An expression over one label.</summary>
[Rule("(self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)", Messages.ValuesWithIn)]
public sealed record NodeExpression
{
    /// <summary>Name of the label. At most 317 characters.</summary>
    [Length(317, Min = 1)]
    [Pattern(Patterns.LabelKey, Patterns.LabelKeyMessage)]
    public required string Key { get; init; }

    /// <summary>In: the label has one of the values. NotIn: it has none of them, or is absent. Exists and DoesNotExist: the label is present, or absent.</summary>
    public required LabelOperator Operator { get; init; }

    /// <summary>Values for In and NotIn. At most 64, each of at most 63 characters.</summary>
    [Items(64)]
    [Length(63)]
    [Pattern(Patterns.LabelValue, Patterns.LabelValueMessage)]
    public IReadOnlyList<string> Values { get; init => field = value ?? []; } = [];

    /// <summary>Whether the labels of a node match.</summary>
    public bool Matches(IReadOnlyDictionary<string, string>? labels) => Operator switch
    {
        LabelOperator.In => labels?.TryGetValue(Key, out var value) == true && Values.Contains(value),
        LabelOperator.NotIn => labels?.TryGetValue(Key, out var value) != true || !Values.Contains(value),
        LabelOperator.Exists => labels?.ContainsKey(Key) == true,
        _ => labels?.ContainsKey(Key) != true,
    };
}
