using System.Collections.Concurrent;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>The results of systemd's jobs for one unit, whether they come before or after somebody asks for them.</summary>
internal sealed class JobResults(string unit)
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource<string>> _results = new(StringComparer.Ordinal);

    /// <summary>The result of a job, once it is known.</summary>
    public Task<string> Of(string job) => SourceOf(job).Task;

    /// <summary>Takes what a signal <c>JobRemoved</c> says.</summary>
    public void Take(string job, string ofUnit, string result)
    {
        if (ofUnit == unit)
        {
            SourceOf(job).TrySetResult(result);
        }
    }

    private TaskCompletionSource<string> SourceOf(string job) =>
        _results.GetOrAdd(job, _ => new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously));
}
