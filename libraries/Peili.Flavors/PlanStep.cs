namespace Peili.Flavors;

/// <summary>A finding with its remedy, as a <see cref="NodePlan"/> takes it.</summary>
/// <param name="Reason">The name of a <see cref="Flavors.Finding"/>, or one that only a newer agent knows.</param>
/// <param name="IsNote">True if nothing has to be done.</param>
/// <param name="Message">What was seen.</param>
/// <param name="Evidence">Where it was seen; may be empty.</param>
/// <param name="Remedy">What to do, in the first line. Further lines are text to paste.</param>
public sealed record PlanStep(string Reason, bool IsNote, string Message, string Evidence, string Remedy)
{
    /// <summary>The finding; null if this release does not know it.</summary>
    public Finding? Finding => Enum.TryParse<Finding>(Reason, out var finding) ? finding : null;
}
