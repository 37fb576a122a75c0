using System.Globalization;

namespace Peili.Crds.BuiltIn;

/// <summary>The affinity of a pod, as far as it excludes nodes.</summary>
internal sealed record Affinity(Affinity.NodeRules? NodeAffinity)
{
    /// <summary>Returns the node that the DaemonSet controller has chosen for a pod; null for any other affinity.</summary>
    public string? FindOnlyNode() => NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms?
        .SelectMany(term => term.MatchFields ?? [])
        .FirstOrDefault(field => field is { Key: "metadata.name", Operator: "In", Values.Count: 1 })?.Values![0];

    internal sealed record NodeRules(Selector? RequiredDuringSchedulingIgnoredDuringExecution);

    internal sealed record Selector(IReadOnlyList<Term>? NodeSelectorTerms);

    internal sealed record Term(IReadOnlyList<Requirement>? MatchExpressions, IReadOnlyList<Requirement>? MatchFields);

    internal sealed record Requirement(string? Key, string? Operator, IReadOnlyList<string>? Values)
    {
        /// <summary>Tests the value of a label or field; null if the node has none.</summary>
        public bool Matches(string? value) => Operator switch
        {
            "In" => value is not null && Values?.Contains(value) == true,
            "NotIn" => value is null || Values?.Contains(value) != true,
            "Exists" => value is not null,
            "DoesNotExist" => value is null,
            "Gt" => Number(value) > Number(Values is [var bound] ? bound : null),
            "Lt" => Number(value) < Number(Values is [var bound] ? bound : null),
            _ => false,
        };

        private static long? Number(string? text) =>
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
