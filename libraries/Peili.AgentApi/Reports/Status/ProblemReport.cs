namespace Peili.AgentApi.Reports.Status;

/// <summary>Something on the node that needs a person.</summary>
/// <param name="Reason">Its reason, as NodeMirrorStatus has it.</param>
/// <param name="Message">What is wrong.</param>
/// <param name="Evidence">Where; may be empty.</param>
/// <param name="Remedy">What to do; may be empty. Lines after the first are text to paste.</param>
internal sealed record ProblemReport(string Reason, string Message, string Evidence, string Remedy);
