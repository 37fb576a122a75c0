namespace Peili.Hosting;

/// <summary>Background work that a <see cref="JobRunner"/> keeps going. Each is a service whose key is its name.</summary>
/// <param name="Name">Its name in the log and in the <see cref="FailureTable"/>.</param>
/// <param name="RunAsync">Works until its token fires. It is called again after an exception, so lasting state belongs in fields.</param>
public sealed record Job(string Name, Func<CancellationToken, Task> RunAsync);
