using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>
/// Finds out how a host responds to containerd: by the agent's own request, and by containerd's probe if that settles nothing.
/// </summary>
internal sealed class HostProbe(DirectRequests direct, ProbeRunner probes, HostStates hosts, TimeProvider time)
{
    /// <inheritdoc cref="DirectRequests.IsPossible"/>
    public bool IsDirect(HostRequest request) => direct.IsPossible(request);

    /// <inheritdoc cref="DirectRequests.MayAddCredentials"/>
    public bool MayAddCredentials(HostRequest request) => direct.MayAddCredentials(request);

    /// <summary>Returns true if the host has just responded to the agent. A late answer then means a busy node or a long way.</summary>
    public bool IsResponding(HostRequest request) => direct.SinceProgress(request) < ProbeTiming.Prompt;

    /// <summary>Asks one host.</summary>
    /// <param name="request">The host and the content to ask for.</param>
    /// <param name="onSilent">Called if the host does not respond to containerd either, for <see cref="ProbeTiming.Suspicion"/>.</param>
    /// <param name="cancellationToken">Ends the requests.</param>
    public async Task<HostAnswer> AskAsync(HostRequest request, Action onSilent, CancellationToken cancellationToken)
    {
        if (!direct.IsPossible(request))
        {
            direct.RecordSkip(request);
            var answer = await probes.AskAsync(request, TimeSpan.Zero, onSilent, cancellationToken);
            if (!answer.IsOutage)
            {
                hosts.Of(request.Host).NeedsProbe = false;
            }

            return answer;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            return await AskDirectlyAsync(request, onSilent, ending.Token);
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    private async Task<HostAnswer> AskDirectlyAsync(HostRequest request, Action onSilent, CancellationToken cancellationToken)
    {
        var startedAt = time.GetTimestamp();
        var own = direct.AskAsync(request, cancellationToken);
        while (!own.IsCompleted && PatienceLeft(request, time.GetElapsedTime(startedAt)) is { TotalMilliseconds: >= 1 } left)
        {
            await Task.WhenAny(own, Task.Delay(left, time, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
        }

        if (own.IsCompleted && (await own).Answer is { } prompt)
        {
            return prompt;
        }

        var probe = probes.AskAsync(request, time.GetElapsedTime(startedAt), onSilent, cancellationToken);
        await Task.WhenAny(own, probe);
        if (own.IsCompleted && (await own).Answer is { } late)
        {
            return late;
        }

        var answer = await probe;
        var hasProgressed = direct.SinceProgress(request) < time.GetElapsedTime(startedAt);
        if (own.IsCompleted)
        {
            direct.RecordProbe(request, await own, answer);
        }
        else if (!hasProgressed)
        {
            direct.RecordProbe(request, new DirectResult(null), answer);
        }

        return answer;
    }

    /// <summary>
    /// A late answer starts no probe while the host responds to any request, because a probe would add to the node's load.
    /// </summary>
    private TimeSpan PatienceLeft(HostRequest request, TimeSpan elapsed)
    {
        // The agent may have no way to the host at all, as behind a proxy that it does not know.
        if (direct.SinceProgress(request) is not { } sinceProgress)
        {
            return ProbeTiming.Prompt - elapsed;
        }

        var untilQuiet = ProbeTiming.Quiet - (sinceProgress < elapsed ? sinceProgress : elapsed);
        var untilLimit = ProbeTiming.MaxDirectWait - elapsed;
        return untilQuiet < untilLimit ? untilQuiet : untilLimit;
    }
}
