using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>Asks a host through containerd. The agent's own request counts only where containerd's evidence is not conclusive.</summary>
internal sealed class ProbeRunner(
    AgentOptions options, IContainerdProbe containerd, RegistryClient own, HostLiveness liveness, NodeResolver resolver, TimeProvider time)
{
    /// <summary>Asks one host. Ends within <see cref="ProbeTiming.Timeout"/>.</summary>
    /// <param name="request">The host and the content to ask for.</param>
    /// <param name="waited">The time that the pull has already waited for this host.</param>
    /// <param name="onSilent">Called if the host responds to nothing for <see cref="ProbeTiming.Suspicion"/>.</param>
    /// <param name="cancellationToken">Ends the probe.</param>
    public async Task<HostAnswer> AskAsync(HostRequest request, TimeSpan waited, Action onSilent, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(ProbeTiming.Timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var attempts = request.Attempts ?? new ProbeAttempts(time);
        var first = AskFirstAsync(request, attempts.Add, ending.Token);
        try
        {
            // The clock starts when the request leaves, so that a busy containerd is not taken for a silent host.
            await Task.WhenAny(first, attempts.Started, Task.Delay(UpstreamOptions.MaxSilenceTimeout, time, ending.Token));
            if (!first.IsCompleted
                && (!attempts.Started.IsCompleted || await IsSilentAsync(request, first, attempts, waited, onSilent, ending.Token)))
            {
                cancellationToken.ThrowIfCancellationRequested();
                return TimedOut(request, attempts.Started.IsCompleted ? waited + attempts.SinceFirst : UpstreamOptions.MaxSilenceTimeout);
            }

            var (answer, isContainerds) = await first;
            liveness.Record(request.Host, answer);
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
        var evidence = await containerd.AskAsync(request, onSent, cancellationToken);

        // containerd falls back from HTTPS to HTTP, but not after a redirect.
        if (evidence is { Outcome: HostOutcome.TlsFailure or HostOutcome.Unreachable } && request.Host.AsSecured() != request.Host
            && await containerd.AskAsync(request with { IsPlainHttp = true }, onSent, cancellationToken) is { Status: not 400 } plain)
        {
            evidence = plain;
        }

        if (evidence is not null)
        {
            return (evidence, true);
        }

        // The agent's own trouble is no outage. The pull is left to containerd.
        if (!await ReachesSameServerAsync(request))
        {
            return (new HostAnswer(HostOutcome.Refused, $"{request.Host.Url}: the agent cannot read the node's resolver files"), false);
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
            var second = await ReachesSameServerAsync(request) ? await TryOwnAsync(request, cancellationToken) : null;
            var failsForBoth = evidence.Outcome == HostOutcome.TlsFailure && second?.Outcome == HostOutcome.TlsFailure;
            var isConclusive = second is { Status: not null, IsTentative: false } or { Outcome: HostOutcome.Found };
            if (second is not null && (isConclusive || failsForBoth))
            {
                return second;
            }

            return evidence.IsOutage ? evidence with { Outcome = HostOutcome.Refused } : evidence;
        }

        if (request.Path is null)
        {
            // Some registries answer the base of their API with a page.
            return evidence.Outcome == HostOutcome.NotARegistry ? evidence with { Outcome = HostOutcome.Found } : evidence;
        }

        if (!evidence.MayBePage)
        {
            return evidence;
        }

        if (!await ReachesSameServerAsync(request))
        {
            return await FindFilterAsync(request, evidence, cancellationToken) ?? evidence;
        }

        // A refusal must not cost a second failed login.
        var again = await TryOwnAsync(evidence.Outcome == HostOutcome.Refused ? request.Anonymous : request, cancellationToken);
        if (again is { Outcome: HostOutcome.NotARegistry })
        {
            return again;
        }

        return again is { Status: not null, MayBePage: false } ? evidence with { MayBePage = false } : evidence;
    }

    private async Task<bool> ReachesSameServerAsync(HostRequest request)
    {
        try
        {
            return !Uri.TryCreate(request.Host.Url, UriKind.Absolute, out var url) || await resolver.IsCurrentAsync(url.IdnHost);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The agent's own request fails for the same reason, and logs it.
            return false;
        }
    }

    /// <summary>
    /// The agent may reach a former server, so it sends no credentials. The page that it gets counts only if containerd's server treats
    /// the image and the base of its API in the same way.
    /// </summary>
    private async Task<HostAnswer?> FindFilterAsync(HostRequest request, HostAnswer evidence, CancellationToken cancellationToken)
    {
        var page = await TryOwnAsync(request.Anonymous, cancellationToken);
        if (page is not { Outcome: HostOutcome.NotARegistry } || page.Status != evidence.Status)
        {
            return null;
        }

        var ofBase = await containerd.AskAsync(request.Base, () => { }, cancellationToken);
        return ofBase?.Status == evidence.Status ? page : null;
    }

    /// <summary>containerd has reached the host, so a failure of the agent's own request shows nothing.</summary>
    private async Task<HostAnswer?> TryOwnAsync(HostRequest request, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(ProbeTiming.Suspicion, time);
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

    /// <summary>Waits for the answer, and returns true if the silence timeout ends first.</summary>
    /// <remarks>
    /// containerd repeats a request after a refusal, and newer releases also after a timeout. So a repetition restarts the clock only if
    /// the host responds to the base of its API. Such a host is not silent, and gets containerd's own limit for each request.
    /// </remarks>
    private async Task<bool> IsSilentAsync(
        HostRequest request, Task answer, ProbeAttempts attempts, TimeSpan waited, Action onSilent, CancellationToken cancellationToken)
    {
        // With a deadline, a host's timeout comes early enough for the answers of the other hosts to count.
        var longest = UpstreamOptions.MaxSilenceTimeout - ((request.HasDeadline ? 2 : 1) * ProbeTiming.Prompt) - waited;
        var startedAt = time.GetTimestamp();
        var timeout = options.Upstream.SilenceTimeout < longest ? options.Upstream.SilenceTimeout : longest;
        if (await AnswersWithinAsync(ProbeTiming.Prompt - attempts.SinceFirst))
        {
            return false;
        }

        liveness.Check(request, startedAt);
        var suspicion = timeout < ProbeTiming.Suspicion ? timeout : ProbeTiming.Suspicion;
        if (!await AnswersWithinAsync(suspicion - attempts.SinceFirst) && !HasResponded())
        {
            onSilent();
        }

        while (!answer.IsCompleted)
        {
            var left = HasResponded() ? longest - attempts.SinceLast : timeout - attempts.SinceFirst;
            if (left <= TimeSpan.Zero)
            {
                return true;
            }

            await AnswersWithinAsync(left);
        }

        return false;

        bool HasResponded() => liveness.HasAnswered(request.Host, startedAt);

        async Task<bool> AnswersWithinAsync(TimeSpan delay)
        {
            if (delay > TimeSpan.Zero)
            {
                await Task.WhenAny(answer, Task.Delay(delay, time, cancellationToken));
            }

            cancellationToken.ThrowIfCancellationRequested();
            return answer.IsCompleted;
        }
    }
}
