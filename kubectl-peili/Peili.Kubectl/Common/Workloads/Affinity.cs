using System.Globalization;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>The affinity of a pod, as far as it excludes nodes.</summary>
internal sealed record Affinity(Affinity.NodeRules? NodeAffinity)
{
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
