using System.Collections.Concurrent;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Follows the pulls of this node, and has their grants made, removed or counted. No pull waits for it.</summary>
internal sealed class GrantWriter(
    AgentOptions options,
    GrantRecorder recorder,
    GrantReader reader,
    GrantStatistics statistics,
    KnownRegistries known,
    FailureTable failures) : IDisposable
{
    /// <summary>Of each kind. Beyond this number a pull is skipped, and the next one with its credentials counts.</summary>
    private const int MaxJobs = 128;

    private readonly ConcurrentDictionary<(JobKind Kind, string Repository, Guid Credentials), bool> _jobs = new();
    private readonly CancellationTokenSource _stopping = new();

    private enum JobKind
    {
        Accept,
        Revoke,
        Count,
    }

    /// <summary>Called for a pull that has got past the registry, although the agent has no answer that says so.</summary>
    public void OnSuccess(ProbeRequest request)
    {
        if (known.Contains(request.Registry))
        {
            Start(JobKind.Accept, request, cancellationToken => recorder.AcceptAsync(request, answer: null, cancellationToken));
        }
    }

    /// <summary>Called with the registry's answer to a pull's request.</summary>
    public void OnAnswer(ProbeRequest request, HostAnswer answer)
    {
        if (answer.Outcome == HostOutcome.Found)
        {
            Start(JobKind.Accept, request, cancellationToken => recorder.AcceptAsync(request, answer, cancellationToken));
        }
        else if (answer.RevokesGrant)
        {
            Start(JobKind.Revoke, request, cancellationToken => recorder.RevokeAsync(request, cancellationToken));
        }
    }

    /// <summary>Called when the nodes resolve a name in place of the registry.</summary>
    /// <param name="request">The pull's request.</param>
    /// <param name="renews">True if this counts as a use of the grant: the registry answers, but has deleted the image.</param>
    public void OnServed(ProbeRequest request, bool renews) => Start(JobKind.Count, request, async cancellationToken =>
    {
        var access = await reader.CheckAsync(request, cancellationToken);
        if (access < Access.Granted)
        {
            statistics.CountUnverifiedPull();
        }
        else if (renews)
        {
            await recorder.RenewAsync(request, access, cancellationToken);
        }
    });

    public void Dispose() => _stopping.Cancel();

    private int CountJobs(JobKind kind) => _jobs.Keys.Count(job => job.Kind == kind);

    private void Start(JobKind kind, ProbeRequest request, Func<CancellationToken, Task> job)
    {
        var key = (kind, request.Repository, request.Credentials.Fingerprint);
        if (!options.UsesGrants || CountJobs(kind) >= MaxJobs || !_jobs.TryAdd(key, true))
        {
            return;
        }

        _ = Task.Run(async () =>
        {
            var item = $"{request.Repository} ({kind})";
            try
            {
                await job(_stopping.Token);
                failures.Clear(GrantKeeper.JobName, item);
            }
            catch (Exception exception) when (!_stopping.IsCancellationRequested)
            {
                failures.RecordOnce(GrantKeeper.JobName, item, exception);
            }
            finally
            {
                _jobs.TryRemove(key, out _);
            }
        });
    }
}
