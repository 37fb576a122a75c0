namespace Peili.NodeAgent.Upstream;

/// <summary>Asks a host through containerd. The agent's own request counts only where containerd's evidence is not conclusive.</summary>
internal sealed class HostProbe(ContainerdProbe containerd, RegistryClient own, TimeProvider time) : IHostProbe
{
    /// <inheritdoc/>
    public async Task<HostAnswer> AskAsync(HostRequest request, TimeSpan silence, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(ProbeTiming.Timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var sent = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = AskFirstAsync(request, () => sent.TrySetResult(time.GetTimestamp()), ending.Token);
        try
        {
            // The clock starts when the request leaves, so that a busy containerd is not taken for a silent host.
            if (await Task.WhenAny(first, sent.Task) == sent.Task && silence < ProbeTiming.Timeout
                && await IsSilentAsync(request, first, await sent.Task, silence, ending.Token))
            {
                return TimedOut(request, silence);
            }

            var (answer, isContainerds) = await first;
            return isContainerds ? await RefineAsync(request, answer, ending.Token) : answer;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return TimedOut(request, ProbeTiming.Timeout);
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    private static HostAnswer TimedOut(HostRequest request, TimeSpan timeout) =>
        new(HostOutcome.Timeout, $"{request.Host.Url}: no answer within {timeout.TotalSeconds:0} s");

    private async Task<(HostAnswer Answer, bool IsContainerds)> AskFirstAsync(
        HostRequest request, Action onSent, CancellationToken cancellationToken)
    {
        if (await containerd.AskAsync(request, onSent, cancellationToken) is { } evidence)
        {
            return (evidence, true);
        }

        onSent();
        return (await own.ProbeAsync(request, cancellationToken), false);
    }

    /// <summary>Adds what containerd's evidence leaves open. The host has responded, so it no longer counts as silent.</summary>
    private async Task<HostAnswer> RefineAsync(HostRequest request, HostAnswer evidence, CancellationToken cancellationToken)
    {
        // These four outcomes depend on certificates or credentials. The agent's own request has all of them.
        if (evidence.IsTentative
            && evidence.Outcome is HostOutcome.Refused or HostOutcome.Missing or HostOutcome.RateLimited or HostOutcome.TlsFailure)
        {
            var second = await TryOwnAsync(request, cancellationToken);
            return second is { Status: not null } or { Outcome: HostOutcome.TlsFailure } ? second
                : evidence.IsOutage ? evidence with { Outcome = HostOutcome.Refused }
                : evidence;
        }

        if (request.Path is null)
        {
            // Some registries answer the base of their API with a page.
            return evidence.Outcome == HostOutcome.NotARegistry ? evidence with { Outcome = HostOutcome.Found } : evidence;
        }

        return evidence.MayBePage
            && await TryOwnAsync(request, cancellationToken) is { Outcome: HostOutcome.NotARegistry } page
            ? page
            : evidence;
    }

    /// <summary>containerd has reached the host, so a failure of the agent's own request shows nothing.</summary>
    private async Task<HostAnswer?> TryOwnAsync(HostRequest request, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(ProbeTiming.Silence, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            return await own.ProbeAsync(request, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Returns true if the host answers neither the request nor one for the base of its API in time.</summary>
    private async Task<bool> IsSilentAsync(
        HostRequest request, Task answer, long sentAt, TimeSpan silence, CancellationToken cancellationToken)
    {
        var expired = AfterAsync(silence);
        if (await Task.WhenAny(answer, AfterAsync(ProbeTiming.Prompt)) == answer)
        {
            return false;
        }

        // A response to the agent counts too: containerd reports its result late while its disk is busy.
        List<Task> pending = [answer, expired];
        Task<HostAnswer?>[] signs = [OwnAsync(), containerd.AskAsync(request.Base, () => { }, cancellationToken)];
        pending.AddRange(signs);
        await foreach (var ended in Task.WhenEach(pending))
        {
            if (ended == answer || ended == expired)
            {
                return !answer.IsCompleted;
            }

            if (ended is Task<HostAnswer?> { IsCompletedSuccessfully: true } sign && await sign is { IsOutage: false })
            {
                break;
            }
        }

        return false;

        Task AfterAsync(TimeSpan delay) =>
            delay - time.GetElapsedTime(sentAt) is { Ticks: > 0 } left ? Task.Delay(left, time, cancellationToken) : Task.CompletedTask;

        async Task<HostAnswer?> OwnAsync() => await own.ProbeAsync(request.Base, cancellationToken);
    }
}
