using System.Collections.Concurrent;
using Peili.Kubectl.Common.Agents;

namespace Peili.Kubectl.Features.LoadedImages.Room;

/// <summary>Reads one report from many agents. A node that is down must not stop a pipeline, so failures are only returned.</summary>
internal static class AgentSurvey
{
    private const int ConcurrentLinks = 8;

    /// <summary>Covers the restart of an agent.</summary>
    private static readonly TimeSpan s_retryTime = TimeSpan.FromSeconds(5);

    /// <summary>Returns the reports by node, and the message of each failure by node.</summary>
    public static async Task<(IReadOnlyDictionary<string, T> Reports, IReadOnlyDictionary<string, string> Failures)> RunAsync<T>(
        AgentLinks links, IEnumerable<string> nodes, Func<BlobClient, Task<T>> read, CancellationToken cancellationToken)
    {
        var reports = new ConcurrentDictionary<string, T>(StringComparer.Ordinal);
        var failures = new ConcurrentDictionary<string, string>(StringComparer.Ordinal);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentLinks, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(nodes.Distinct(StringComparer.Ordinal), parallel, async (node, _) => await AskAsync(node));
        return (reports, failures);

        async Task AskAsync(string node)
        {
            try
            {
                var retry = new LinkRetry(() => s_retryTime, _ => { }, TimeProvider.System);
                reports[node] = await retry.RunAsync(() => links.UseAsync(node, read, cancellationToken), cancellationToken);
            }
            catch (LinkLostException lost)
            {
                failures[node] = (lost.InnerException ?? lost).Message;
            }
            catch (AgentException refusal)
            {
                failures[node] = refusal.Message;
            }
        }
    }
}
