using System.Collections.Concurrent;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Grants;

/// <summary>Follows the pulls of this node, and has their grants made, removed or counted. No pull waits for it.</summary>
internal sealed partial class GrantWriter(
    AgentOptions options,
    GrantRecorder recorder,
    GrantReader reader,
    GrantStore store,
    GrantStatistics statistics,
    KnownRegistries known,
    FailedLogins logins,
    TimeProvider time,
    ILogger<GrantWriter> logger) : IDisposable
{
    /// <summary>Of each kind. Beyond this number a pull is skipped, and the next one with its credentials counts.</summary>
    private const int MaxJobs = 128;

    /// <summary>The number of simultaneous pulls above which their probes are postponed.</summary>
    private const int BurstSize = 8;

    /// <summary>Well within the time for which the agent holds a pull's credentials.</summary>
    private static readonly TimeSpan s_maxPostponement = TimeSpan.FromSeconds(45);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The time in which a pull that succeeds usually downloads a manifest.</summary>
    private static readonly TimeSpan s_downloadTime = TimeSpan.FromSeconds(1);

    /// <summary>The time in which containerd comes back from a registry that refuses a pull.</summary>
    private static readonly TimeSpan s_refusalTime = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<(JobKind Kind, string Repository, Guid Credentials), bool> _jobs = new();
    private readonly ExpiringMap<string, long> _downloads = new(MaxJobs, TimeSpan.FromMinutes(1), time);
    private readonly CancellationTokenSource _stopping = new();

    private enum JobKind
    {
        Await,
        Review,
        Accept,
        Revoke,
        Count,
    }

    /// <summary>
    /// Called for a pull that goes to the registry without a probe. It is probed once it seems to succeed, or if it seems to fail although
    /// it has a grant.
    /// </summary>
    public void OnPull(ProbeRequest request)
    {
        var start = time.GetTimestamp();
        Start(JobKind.Await, request, async cancellationToken =>
        {
            if (await WaitForSuccessAsync(request, start, cancellationToken))
            {
                await recorder.AcceptAsync(request, answer: null, cancellationToken);
            }
        });
        Start(JobKind.Review, request, async cancellationToken =>
        {
            await Task.Delay(s_downloadTime, time, cancellationToken);
            if (!HasDownloaded(request, start) || logins.IsInDoubt(request))
            {
                await recorder.ReviewAsync(request, cancellationToken);
            }
        });
    }

    /// <summary>Called when a pull succeeds with a secret that was in doubt.</summary>
    public void OnSuccess(ProbeRequest request)
    {
        if (known.Contains(request.Registry))
        {
            Start(JobKind.Accept, request, cancellationToken => recorder.AcceptAsync(request, answer: null, cancellationToken));
        }
    }

    /// <summary>Called when containerd downloads a manifest, so that some pull of the repository has been resolved.</summary>
    public void OnDownload(string repository) => _downloads.Set(repository, time.GetTimestamp());

    /// <summary>Called with the registry's answer to the probe of a pull.</summary>
    public void OnAnswer(ProbeRequest request, HostAnswer answer)
    {
        if (answer.Outcome == HostOutcome.Found)
        {
            Start(JobKind.Accept, request, cancellationToken => recorder.AcceptAsync(request, answer, cancellationToken));
        }
        else if (answer.IsDenied)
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

    public void Dispose()
    {
        _stopping.Cancel();
        _downloads.Dispose();
    }

    /// <summary>A download shows that a pull goes on. A pull of an image that is already here shows nothing unless it fails.</summary>
    private async Task<bool> WaitForSuccessAsync(ProbeRequest request, long start, CancellationToken cancellationToken)
    {
        while (time.GetElapsedTime(start) < ProbeTiming.CredentialsLifetime)
        {
            await Task.Delay(s_pollInterval, time, cancellationToken);
            if (logins.IsInDoubt(request))
            {
                return false;
            }

            var seemsDone = time.GetElapsedTime(start) >= s_refusalTime && store.Holds(request.Repository);
            var isUnderWay = HasDownloaded(request, start) && known.Contains(request.Registry);
            if (seemsDone || (isUnderWay && !IsPostponed(request, start)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Each probe is one more pull for containerd. In a burst it waits for its image, whose other holders often have the grant by then.
    /// </summary>
    private bool IsPostponed(ProbeRequest request, long start) =>
        !store.Holds(request.Repository) && time.GetElapsedTime(start) < s_maxPostponement && CountJobs(JobKind.Await) > BurstSize;

    private int CountJobs(JobKind kind) => _jobs.Keys.Count(job => job.Kind == kind);

    private bool HasDownloaded(ProbeRequest request, long since) =>
        _downloads.TryGet(request.Repository, out var downloadedAt) && downloadedAt >= since;

    private void Start(JobKind kind, ProbeRequest request, Func<CancellationToken, Task> job)
    {
        var key = (kind, request.Repository, request.Credentials.Fingerprint);
        if (!options.UsesGrants || CountJobs(kind) >= MaxJobs || !_jobs.TryAdd(key, true))
        {
            return;
        }

        _ = Task.Run(async () =>
        {
            try
            {
                await job(_stopping.Token);
            }
            catch (Exception exception) when (!_stopping.IsCancellationRequested)
            {
                LogUnexpected(exception, request.Repository);
            }
            finally
            {
                _jobs.TryRemove(key, out _);
            }
        });
    }

    [LoggerMessage(EventId = 523, Level = LogLevel.Error, Message = "Updating the grants of {Repository} failed unexpectedly")]
    private partial void LogUnexpected(Exception exception, string repository);
}
