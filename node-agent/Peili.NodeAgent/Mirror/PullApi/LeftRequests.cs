using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Sends containerd on to the registry when <see cref="Starvation"/> says so, with as little work as possible.</summary>
internal sealed class LeftRequests(
    Starvation starvation, NameResolution names, ContainerdAnswers containerd, PullTable pulls, TransferStatistics statistics,
    TimeProvider time)
{
    private const string Reason = "the agent gets too little CPU, and leaves the pull to the registry";

    /// <summary>A resolution that has ended before the withdrawal brings all requests of its pull to the agent.</summary>
    private static readonly TimeSpan s_maxWithdrawalWait = TimeSpan.FromSeconds(1);

    /// <summary>Lets the request of a client that has a next host be given up.</summary>
    public MirrorRequest Mark(MirrorRequest request) => !request.IsNamed && RegistryAccess.IsContainerd(request.Http.Request)
        ? request with { ShouldLeave = () => starvation.ShouldLeave(request.Content) }
        : request;

    /// <summary>Returns the answer for a request that is given up before it begins; otherwise null.</summary>
    /// <remarks>A part of a blob may be a piece, for which containerd asks no other host. The relay knows how to give that up.</remarks>
    public async ValueTask<Answer?> TryLeaveAsync(MirrorRequest request) =>
        request.Range is null or { IsWhole: true } && request.ShouldLeave() ? await LeaveAsync(request) : null;

    /// <summary>Has <see cref="NameResolution"/> decide, unless the agent is starved first.</summary>
    public async Task<NameDecision> DecideAsync(MirrorRequest request)
    {
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(request.Http.RequestAborted);
        var deciding = names.DecideAsync(request, leaving.Token);
        while (!deciding.IsCompleted)
        {
            await ((Task)deciding).WaitAsync(TransferTiming.RetryDelay, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!deciding.IsCompleted && request.ShouldLeave())
            {
                await leaving.CancelAsync();
                return await EndCancelledAsync(request, deciding);
            }
        }

        return await deciding;
    }

    /// <summary>A decision that was cut short may lack a check, so it never lets the nodes serve the request.</summary>
    private async Task<NameDecision> EndCancelledAsync(MirrorRequest request, Task<NameDecision> deciding)
    {
        await ((Task)deciding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var answer = deciding.IsCanceled ? null : (await deciding).Answer;
        return new NameDecision(request, answer ?? await LeaveAsync(request));
    }

    private async ValueTask<Answer> LeaveAsync(MirrorRequest request)
    {
        var pull = pulls.Of(request.Content);
        pull.BeginRequest(isDownload: true);
        pull.AddFallback(UpstreamReason.AgentStarved);
        pull.EndRequest();
        if (!request.IsHead)
        {
            statistics.CountMiss(request);
            return Answer.Missing(request.Content.Path, Reason);
        }

        await starvation.Withdrawal.WaitAsync(s_maxWithdrawalWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!containerd.NotFoundHidesErrors(request.Http.Request))
        {
            return Answer.Left(request.Content.Path, Reason);
        }

        ContainerdAnswers.Defer(request.Http, Reason);
        return new Answer(RequestOutcome.LeftToUpstream);
    }
}
