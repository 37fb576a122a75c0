using Peili.Crds.Schema;
using Peili.Shared;

namespace Peili.Crds;

/// <summary>The rules of ImageSet for servers that do not know them (Kubernetes before 1.25). Bounds and enumerations are enforced by every server.</summary>
public static class ImageSetValidation
{
    private const int MaxName = 40;
    private const int MaxReference = 512;

    private static readonly TimeSpan s_leastInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_mostWait = TimeSpan.FromHours(1);

    /// <summary>Returns true for a reference that spec.images would accept.</summary>
    public static bool IsImage(string? reference) =>
        reference is { Length: <= MaxReference } && FieldCheck.Matches(Patterns.AnyImage, reference);

    /// <summary>Returns the fields that break a rule.</summary>
    public static IReadOnlyList<ValidationError> Validate(ImageSet set)
    {
        ArgumentNullException.ThrowIfNull(set);
        var check = new FieldCheck();
        check.IsReadable(set);
        var spec = set.Spec;
        check.Holds("metadata.name", set.Key.Name.Length <= MaxName && FieldCheck.Matches(Patterns.ShortName, set.Key.Name), Messages.ImageSetName);
        check.AllMatch("spec.images", spec.Images, Patterns.AnyImage, Patterns.AnyImageMessage);
        if (spec.Workloads is { } workloads)
        {
            check.AllMatch("spec.workloads.namespaces", workloads.Namespaces, Patterns.ShortName, Patterns.NamespaceMessage);
            NodeSelection.Check(check, "spec.workloads.matchLabels", workloads.MatchLabels);
            NodeSelection.Check(check, "spec.workloads.matchExpressions", workloads.MatchExpressions);
        }

        NodeSelection.Check(check, "spec.nodeSelector", spec.NodeSelector);
        NodeSelection.Check(check, "spec.nodeSelectorExpressions", spec.NodeSelectorExpressions);
        NodeSelection.Check(check, "spec.nodeExpressions", spec.NodeExpressions);
        FieldCheck.Each("spec.imagePullSecrets", spec.ImagePullSecrets, (path, secret) => check.Matches($"{path}.name", secret.Name, Patterns.ObjectName, Patterns.ObjectNameMessage));
        if (check.Matches("spec.checkInterval", spec.CheckInterval, Patterns.Duration, Patterns.DurationMessage))
        {
            check.Holds("spec.checkInterval", GoDuration.TryParse(spec.CheckInterval, out var interval) && interval >= s_leastInterval, Messages.IntervalAtLeast);
        }

        if (check.Matches("spec.startupWait", spec.StartupWait, Patterns.Duration, Patterns.DurationMessage))
        {
            check.Holds("spec.startupWait", GoDuration.TryParse(spec.StartupWait, out var wait) && wait <= s_mostWait, Messages.StartupWaitAtMost);
            check.Holds("spec", spec.Copies == 0 || FieldCheck.Matches(Patterns.NoDuration, spec.StartupWait), Messages.CopiesWithoutWait);
        }

        return check.Errors;
    }
}
