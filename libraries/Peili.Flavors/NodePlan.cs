namespace Peili.Flavors;

/// <summary>The ordered steps that make a node mirror. All advice, and the decision to remediate, comes from it.</summary>
public sealed class NodePlan
{
    private const string SnippetIndent = "    ";

    private readonly List<PlanStep> _findings;

    /// <summary>Plans for the findings of an agent of any release.</summary>
    public NodePlan(IEnumerable<PlanStep> findings)
    {
        _findings = [.. Order(findings, step => step)];
        Steps = _findings.FindAll(step => !step.IsNote);
    }

    private enum Stage
    {
        Obstacle,
        Change,
        Consequence,
        Note,
    }

    /// <summary>What has to be done, obstacles first.</summary>
    public IReadOnlyList<PlanStep> Steps { get; }

    /// <summary>One line that names every problem, and no step.</summary>
    public string Summary => string.Join(' ', Steps.Select(Describe).Distinct(StringComparer.Ordinal));

    /// <summary>All steps, numbered if there are several. Text to paste is indented by four spaces. Show it whole, or not at all.</summary>
    public string Instructions
    {
        get
        {
            var remedies = Steps.Select(step => step.Remedy.TrimEnd().ReplaceLineEndings($"\n{SnippetIndent}"))
                .Where(remedy => remedy.Length > 0).Distinct(StringComparer.Ordinal).ToList();
            return remedies is [var only] ? only : string.Join('\n', remedies.Select((remedy, index) => $"{index + 1}. {remedy}"));
        }
    }

    /// <summary>True if containerd runs with all that remediation can set. Steps for a person may remain.</summary>
    public bool IsRemediated => !Has(finding => finding.IsRemediable() || finding.EndangersRestart() || finding == Finding.CriNotLoaded);

    /// <summary>Sorts findings as a plan has them. Those of one stage keep their order.</summary>
    public static IEnumerable<T> Order<T>(IEnumerable<T> findings, Func<T, PlanStep> toStep) =>
        findings.OrderBy(finding => StageOf(toStep(finding)));

    /// <summary>Returns true if a step is for such a finding.</summary>
    public bool Has(Func<Finding, bool> predicate) => Steps.Any(step => step.Finding is { } finding && predicate(finding));

    /// <summary>Returns true if <c>peili-agent remediate</c> can take a step on a node of this flavor, and nothing is in its way.</summary>
    public bool CanRemediate(Flavor flavor)
    {
        if (flavor.Remediation.Edits == RemediationKind.None || Has(FindingRemedies.IsObstacle))
        {
            return false;
        }

        if (flavor.Remediation.Edits == RemediationKind.Config)
        {
            return Has(FindingRemedies.IsRemediable);
        }

        // A drop-in only adds config_path. It takes back no setting of the owner, and the restart is the platform's.
        var hasOwnersSetting = _findings.Exists(step => step.Finding is Finding.LayersDiscarded or Finding.CriDisabled);
        return !hasOwnersSetting && Has(finding => finding.IsRemediable() && finding != Finding.EditedSinceStart);
    }

    /// <summary>The summary, and below it the instructions.</summary>
    public override string ToString() => $"{Summary}\n{Instructions}".TrimEnd();

    private static Stage StageOf(PlanStep step) => step switch
    {
        { IsNote: true } => Stage.Note,
        { Finding: { } finding } when finding.IsObstacle() => Stage.Obstacle,
        { Finding: Finding.CriNotLoaded or Finding.EditedSinceStart or Finding.ProbeFailed } => Stage.Consequence,
        _ => Stage.Change,
    };

    private static string Describe(PlanStep step)
    {
        var message = step.Message.TrimEnd('.');
        var place = message.Contains(step.Evidence, StringComparison.Ordinal) ? "" : $" ({step.Evidence})";
        return $"{message}{place}.".ReplaceLineEndings(" ");
    }
}
