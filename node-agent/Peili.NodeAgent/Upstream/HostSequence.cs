namespace Peili.NodeAgent.Upstream;

/// <summary>Asks the hosts of a registry in containerd's order, and returns the answer that decides a pull.</summary>
internal sealed class HostSequence(UpstreamRoutes routes, IHostProbe probe, TimeProvider time)
{
    /// <summary>The answer if hosts.toml leads to no host.</summary>
    public static HostAnswer NoUpstream { get; } = new(HostOutcome.Unreachable, "containerd asks no host but the agent");

    /// <summary>Asks each host after the one before it has failed, or has not responded promptly.</summary>
    /// <param name="request">The request.</param>
    /// <param name="onSilent">Called if the last host responds to nothing for <see cref="ProbeTiming.Suspicion"/>.</param>
    /// <param name="cancellationToken">Ends the probe.</param>
    public async Task<HostAnswer> AskAsync(ProbeRequest request, Action onSilent, CancellationToken cancellationToken)
    {
        var hosts = HostsOf(request);
        if (hosts.Count == 0)
        {
            return NoUpstream;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var hedgeDelay = request.Purpose == ProbePurpose.Grant ? Timeout.InfiniteTimeSpan : ProbeTiming.Prompt;
        var answers = new HostAnswer?[hosts.Count];
        var pending = new List<Task>();
        var next = 0;
        try
        {
            while (true)
            {
                if (next < hosts.Count)
                {
                    pending.Add(AskHostAsync(next++));
                }

                var delay = next < hosts.Count ? hedgeDelay : Timeout.InfiniteTimeSpan;
                var ended = await Task.WhenAny([.. pending, Task.Delay(delay, time, ending.Token)]);
                await ended;
                pending.Remove(ended);
                if (Decide(answers, isForBase: request.Path is null) is { } answer)
                {
                    return answer;
                }
            }
        }
        finally
        {
            await ending.CancelAsync();
        }

        async Task AskHostAsync(int index)
        {
            var host = hosts[index];
            var toHost = new HostRequest(host, request.Registry, request.Path)
            {
                Credentials = request.Credentials,
                Purpose = request.Purpose,
            };
            var answer = await probe.AskAsync(toHost, index == hosts.Count - 1 ? onSilent : () => { }, ending.Token);
            answers[index] = answer with { IsFromFirstHost = index == 0, IsProof = answer.IsProof && host.CanProveAccess };
        }
    }

    /// <summary>
    /// Any host that has the content decides. Otherwise the last one does, which is the registry: containerd passes a mirror that lacks
    /// an image or rejects its account. Returns null while that is open.
    /// </summary>
    private static HostAnswer? Decide(HostAnswer?[] answers, bool isForBase)
    {
        if (Array.Find(answers, answer => answer?.Outcome == HostOutcome.Found || (isForBase && answer?.IsOutage == false)) is { } found)
        {
            return found;
        }

        if (answers[^1] is not { } last || (last.IsOutage && answers.Contains(null)))
        {
            return null;
        }

        if (!last.IsOutage)
        {
            return last;
        }

        var failures = answers.OfType<HostAnswer>().Where(answer => answer.IsOutage).Select(answer => answer.Message);
        return Array.Find(answers, answer => answer!.IsBlockedByPolicy) ?? last with { Message = string.Join("; ", failures) };
    }

    /// <summary>A URL that hosts.toml has twice is asked once: with its first entry's credentials, in the place of its last.</summary>
    private List<UpstreamHost> HostsOf(ProbeRequest request) =>
    [
        .. routes.Of(request.Registry, request.IsForTag).Index().GroupBy(entry => entry.Item.Url)
            .OrderBy(same => same.Last().Index).Select(same => same.First().Item),
    ];
}
