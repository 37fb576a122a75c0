namespace Peili.NodeAgent.Status.Control;

/// <summary>Something that a feature holds in containerd, and removes when the operator releases the node.</summary>
/// <param name="Subject">Its name in the reply, if it could not be removed.</param>
/// <param name="RunAsync">Removes it. Returns the reason of a failure, or null.</param>
internal sealed record ReleaseStep(string Subject, Func<Task<string?>> RunAsync);
