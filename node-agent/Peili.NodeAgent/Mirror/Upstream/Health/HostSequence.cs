using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>Asks the hosts of a registry in containerd's order, and returns the answer that decides a pull.</summary>
internal sealed class HostSequence(
    UpstreamRoutes routes, HostProbe probe, WorkingHosts working, HostStates states, RepositoryHosts findHosts, TimeProvider time)
{
    /// <summary>The answer if hosts.toml leads to no host.</summary>
    public static HostAnswer NoUpstream { get; } = new(HostOutcome.Unreachable, "containerd asks no host but the agent");

    /// <summary>Returns true if the agent's own request can replace containerd's at each host that has ever worked.</summary>
    public bool IsDirect(ProbeRequest request)
    {
        var hosts = RequestsOf(request);
        return hosts.Count > 0 && hosts.Where((host, index) => index == 0 || working.Contains(host.Host.Url)).All(probe.IsDirect);
    }

    /// <summary>Returns false if containerd is known to add nothing to a request that a host could take as credentials.</summary>
    public bool MayAddCredentials(ProbeRequest request) => RequestsOf(request).Exists(probe.MayAddCredentials);

    /// <summary>Returns the URLs of a request's hosts, in the order in which they are asked.</summary>
    public List<string> UrlsOf(ProbeRequest request) => RequestsOf(request).ConvertAll(host => host.Host.Url);

    /// <summary>Asks each host after the one before it has failed, or has been silent for <see cref="ProbeTiming.Prompt"/>.</summary>
    /// <param name="request">The request.</param>
    /// <param name="onSilent">Called if each host that could still decide has been silent for <see cref="ProbeTiming.Suspicion"/>.</param>
    /// <param name="cancellationToken">Ends the requests.</param>
    public async Task<HostAnswer> AskAsync(ProbeRequest request, Action onSilent, CancellationToken cancellationToken)
    {
        var hosts = RequestsOf(request);
        if (hosts.Count == 0)
        {
            return NoUpstream;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Attempt> attempts = [Begin(hosts[0], ending.Token)];
        var deadline = Task.Delay(request.TimeUntil(ProbeTiming.VerdictTime, time), time, ending.Token);
        try
        {
            while (true)
            {
                var hasNext = attempts.Count < hosts.Count;
                var mayHedge = hasNext && request.Purpose != ProbePurpose.Grant;
                var hedge = Task.Delay(mayHedge ? ProbeTiming.Prompt : Timeout.InfiniteTimeSpan, time, ending.Token);
                await Task.WhenAny(attempts.SelectMany(attempt => attempt.Events).Append(hedge).Append(deadline));
                cancellationToken.ThrowIfCancellationRequested();
                foreach (var attempt in attempts)
                {
                    await attempt.UpdateAsync();
                }

                if (FindSuccess(attempts, isForBase: request.Path is null) is { } found)
                {
                    return found;
                }

                var current = attempts[^1];
                if (hasNext)
                {
                    if (current.Answer is not null || (hedge.IsCompleted && !probe.IsResponding(current.Request)))
                    {
                        attempts.Add(Begin(hosts[attempts.Count], ending.Token));
                    }
                }
                else if (await DecideAsync(request, attempts, onSilent, cancellationToken) is { } answer)
                {
                    return answer;
                }

                if (deadline.IsCompleted)
                {
                    if (attempts.Count == hosts.Count && !attempts.Exists(attempt => attempt.HasResponded))
                    {
                        return TimedOut(attempts);
                    }

                    // The pull is left to containerd. The verdict is still worth having, for kubelet's retry.
                    deadline = Task.Delay(Timeout.InfiniteTimeSpan, time, ending.Token);
                }
            }
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    private static HostAnswer TimedOut(List<Attempt> attempts)
    {
        var silence = $"no answer within {ProbeTiming.VerdictTime.TotalSeconds:0} s";
        var failures = attempts.Select(attempt => attempt.Answer?.Message ?? $"{attempt.Request.Host.Url}: {silence}");
        return new HostAnswer(HostOutcome.Timeout, string.Join("; ", failures));
    }

    private Attempt Begin(HostRequest request, CancellationToken cancellationToken) => new(request, probe, time, cancellationToken);

    /// <summary>Any host that has the content decides. Its descriptor counts only if containerd would pass all hosts before it.</summary>
    private HostAnswer? FindSuccess(List<Attempt> attempts, bool isForBase)
    {
        var index = attempts.FindIndex(attempt =>
            attempt.Answer?.Outcome == HostOutcome.Found || (isForBase && attempt.Answer?.IsOutage == false));
        if (index < 0)
        {
            return null;
        }

        var host = attempts[index].Request.Host;
        var answer = attempts[index].Answer!;
        var isManifest = answer.IsProof && !isForBase;
        if (isManifest)
        {
            working.Add(host.Url);
        }

        var isInOrder = attempts.Take(index)
            .All(earlier => earlier.Answer is { IsTentative: false, Outcome: not HostOutcome.NotARegistry });
        return answer with
        {
            ServedBy = isManifest ? host.Url : null,
            IsProof = answer.IsProof && host.CanProveAccess,
            Descriptor = isInOrder ? answer.Descriptor : null,
        };
    }

    /// <summary>Returns the deciding answer after all hosts were asked and none has the content; null while that is open.</summary>
    private async Task<HostAnswer?> DecideAsync(
        ProbeRequest request, List<Attempt> attempts, Action onSilent, CancellationToken cancellationToken)
    {
        var last = attempts[^1];
        var hasLastAnswered = last.Answer is { IsOutage: false };
        if (!hasLastAnswered && attempts.Exists(attempt => attempt is { Answer: null, IsSilent: false }))
        {
            return null;
        }

        // The history costs requests to peers, and matters only if some hosts answer and others do not.
        var answered = attempts.Count(attempt => attempt.Answer is { IsOutage: false });
        var isMixed = answered > 0 && answered < attempts.Count && request.Path is not null;
        var served = isMixed ? await findHosts(request.Repository, cancellationToken) : new HashSet<string>();
        var verdict = HostVerdict.Decide([.. attempts.Select(attempt => HistoryOf(attempt, served, isMixed))]);
        if (verdict is null)
        {
            onSilent();
        }

        return verdict;
    }

    private HostHistory HistoryOf(Attempt attempt, IReadOnlySet<string> served, bool isMixed)
    {
        var url = attempt.Request.Host.Url;
        var history = new HostHistory(attempt.Answer, working.Contains(url), served.Contains(url));
        if (history.HasWorked || !isMixed)
        {
            return history;
        }

        if (attempt.Answer is { Outcome: HostOutcome.Timeout } timeout)
        {
            states.Of(url).RecentTimeout = timeout;
        }

        return attempt is { Answer: null, IsSilent: true } && states.Of(url).RecentTimeout is { } earlier
            ? history with { Answer = earlier }
            : history;
    }

    /// <summary>A URL that hosts.toml has twice is asked once: with its first entry's credentials, in the place of its last.</summary>
    private List<HostRequest> RequestsOf(ProbeRequest request)
    {
        var hosts = routes.Of(request.Registry, request.IsForTag).Index().GroupBy(entry => entry.Item.Url)
            .OrderBy(same => same.Last().Index).Select(same => same.First().Item).ToList();
        var count = request.LastHost is null ? hosts.Count : hosts.FindIndex(host => host.Url == request.LastHost) + 1;
        return
        [
            .. hosts.Take(count).Select((host, index) => new HostRequest(host, request.Registry, request.Path)
            {
                Credentials = request.Credentials,
                Purpose = request.Purpose,
                NeedsDescriptor = request.NeedsDescriptor,
                Logins = request.Logins,
                HasDeadline = request.ReceivedAt is not null,
                IsLastHost = index == hosts.Count - 1,
            }),
        ];
    }

    /// <summary>The request to one host. Its state changes only in <see cref="UpdateAsync"/>, so that no event is missed.</summary>
    private sealed class Attempt
    {
        private readonly TaskCompletionSource _silence = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Task<HostAnswer> _asking;

        public Attempt(HostRequest request, HostProbe probe, TimeProvider time, CancellationToken cancellationToken)
        {
            Request = request with { Attempts = new ProbeAttempts(time) };
            _asking = probe.AskAsync(Request, () => _silence.TrySetResult(), cancellationToken);
        }

        public HostRequest Request { get; }

        public HostAnswer? Answer { get; private set; }

        public bool IsSilent { get; private set; }

        /// <summary>True if the host has answered, or makes containerd repeat its request, as with slow refusals.</summary>
        public bool HasResponded => Answer is { IsOutage: false } || (Answer is null && Request.Attempts!.IsRepeating);

        /// <summary>The tasks whose end would change the state.</summary>
        public IEnumerable<Task> Events
        {
            get
            {
                if (Answer is not null)
                {
                    return [];
                }

                return IsSilent ? [_asking] : [_asking, _silence.Task];
            }
        }

        public async Task UpdateAsync()
        {
            IsSilent = _silence.Task.IsCompleted;
            Answer = _asking.IsCompleted ? await _asking : null;
        }
    }
}
