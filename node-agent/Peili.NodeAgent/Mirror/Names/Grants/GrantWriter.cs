using System.Collections.Concurrent;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Follows the pulls of this node, and has their grants made, renewed or removed. No pull waits for it.</summary>
internal sealed class GrantWriter(
    AgentOptions options,
    GrantRecorder recorder,
    KnownRegistries known,
    FailureTable failures) : IDisposable
{
    /// <summary>Of each kind. Beyond this number a pull is skipped, and the next one with its credentials counts.</summary>
    private const int MaxJobs = 128;

    private readonly ConcurrentDictionary<(JobGroup Group, RegistryPath? Image), Task> _jobs = new();
    private readonly CancellationTokenSource _stopping = new();

    private enum JobKind
    {
        Accept,
        Revoke,
        Renew,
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

    /// <summary>Called when the nodes serve an image that its registry has deleted. That counts as a use of the grant.</summary>
    public void OnServedDeleted(ProbeRequest request, GrantKey key) =>
        Start(JobKind.Renew, request, cancellationToken => recorder.RenewAsync(request.Repository, key, cancellationToken));

    public void Dispose() => _stopping.Cancel();

    private void Start(JobKind kind, ProbeRequest request, Func<CancellationToken, Task> job)
    {
        if (!options.UsesGrants)
        {
            return;
        }

        var group = new JobGroup(kind, request.Repository, request.Credentials.Fingerprint);
        var ofKind = _jobs.Where(other => other.Key.Group.Kind == kind).ToList();
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var key = (group, kind == JobKind.Accept ? request.Path : null);
        if (ofKind.Count >= MaxJobs || !_jobs.TryAdd(key, end.Task))
        {
            return;
        }

        var earlier = Task.WhenAll(ofKind.Where(other => other.Key.Group == group).Select(other => other.Value));
        _ = Task.Run(async () =>
        {
            var item = $"{request.Repository} ({kind})";
            try
            {
                await earlier;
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
                end.SetResult();
            }
        });
    }

    /// <summary>The jobs of a group run in turn, so that only the first one asks the registry.</summary>
    private sealed record JobGroup(JobKind Kind, string Repository, Guid Credentials);
}
