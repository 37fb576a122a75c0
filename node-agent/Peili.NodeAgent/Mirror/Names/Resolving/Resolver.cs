using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>Decides who resolves the name of one pull. Every listener asks here.</summary>
internal sealed class Resolver(
    NamesWithoutRegistry loaded,
    KnownRegistries known,
    HostSequence hosts,
    RegistryHealth health,
    Logins logins,
    IHoldings holdings,
    NodeAdmission admission,
    GrantWriter grants,
    DeferredRequests deferred,
    RecentResolutions recent,
    HostStates states,
    TimeProvider time)
{
    /// <summary>Fills in a resolution. It passes each step once, and ends at the first decision.</summary>
    /// <remarks>
    /// <code>
    /// 1. A loaded name, or one that no registry decides about ---------------------------------> Nodes, NotHeld
    /// 2. If asking is expensive or not allowed for every name, look for holders first
    ///       none, and the client needs no reason ----------------------------------------------> NotHeld
    /// 3. Ask the registry: by the agent's own request, or else by containerd's probe
    ///       an answer -------------------------------------------------------------------------> Registry
    /// 4. The registry fails or is silent: look for holders
    ///       none ------------------------------------------------------------------------------> NotHeld
    ///       it is only silent so far, and the image is a public digest ------------------------> Nodes
    /// 5. Wait for the end of step 3, and apply the ResolutionPolicy ---------------------------> Nodes, Registry
    /// </code>
    /// </remarks>
    /// <param name="resolution">The pull's question.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task ResolveAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        // The agent may get through where containerd does not, as with a CA that was added after containerd's start.
        if (recent.FindHostOfFailedPull(resolution.Content) is { } host)
        {
            states.Of(host).NeedsProbe = true;
        }

        resolution.Outcome = await ResolveWithoutRegistryAsync(resolution, cancellationToken)
            ?? await ResolveWithoutAskingAsync(resolution, cancellationToken)
            ?? await ResolveInTimeAsync(resolution, cancellationToken);
        recent.Add(resolution);
    }

    private async Task<ResolutionOutcome?> ResolveWithoutRegistryAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        var content = resolution.Content;
        if (loaded.Resolve(content) is { } digest)
        {
            resolution.Content = content.At(digest);
            return ResolutionOutcome.Nodes;
        }

        if (loaded.HasNoRegistry(content))
        {
            var isAllowed = loaded.Contains(content) || (content.Digest is not null && !admission.AsksRegistries);
            return isAllowed ? ResolutionOutcome.Nodes : ResolutionOutcome.NotLoaded;
        }

        if (!admission.AsksRegistries)
        {
            resolution.Content = content with { HasNoGrant = content.Registry is not null };
            return ResolutionOutcome.Nodes;
        }

        if (content.Registry is not null)
        {
            return null;
        }

        // Such a client has the registry secret and a digest, and names no registry that could decide.
        var isHeld = admission.IsPossible(content, RegistryVerdict.Outage)
            && await FindHoldingAsync(resolution, cancellationToken) != Holding.None;
        return isHeld ? ResolutionOutcome.Nodes : ResolutionOutcome.NotHeld;
    }

    private async Task<ResolutionOutcome?> ResolveWithoutAskingAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        // No process on the node may make the agent or containerd connect where it likes.
        var request = resolution.Request;
        if (resolution.NeedsHolder || !known.Contains(request.Registry))
        {
            if (await FindHoldingAsync(resolution, cancellationToken) == Holding.Named)
            {
                return null;
            }

            if (resolution.NeedsReason && hosts.UrlsOf(request).Count == 0)
            {
                // The pull's error must not blame a registry that containerd never asks.
                resolution.Answer = HostSequence.NoUpstream;
            }
            else if (!resolution.NeedsHolder)
            {
                deferred.Add(resolution);
            }

            return ResolutionOutcome.NotHeld;
        }

        if ((resolution.TakesAnswer && hosts.IsDirect(request)) || await MayNodesResolveAsync(resolution, cancellationToken))
        {
            return null;
        }

        // A probe would only delay this pull, unless it is going to fail.
        var mayFail = !logins.IsAccepted(request) || health.Read(request.Registry).IsDown || admission.IsWatched(resolution.Content);
        if (resolution.NeedsReason && mayFail)
        {
            return null;
        }

        deferred.Add(resolution);
        return LeaveToRegistry(resolution);
    }

    /// <summary>A containerd that has given up reports the agent's silence. So it is sent on to the registry just before.</summary>
    private async Task<ResolutionOutcome> ResolveInTimeAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(resolution.Request.TimeUntil(ProbeTiming.AnswerTime, time), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            return await ResolveByAskingAsync(resolution, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return ResolutionOutcome.Registry;
        }
    }

    private async Task<ResolutionOutcome> ResolveByAskingAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        var silence = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var asking = AskAsync(resolution.Request, () => silence.TrySetResult());
        await Task.WhenAny(asking, silence.Task).WaitAsync(cancellationToken);
        if (asking.IsCompleted)
        {
            resolution.Answer = await asking;
            if (!admission.IsPossible(resolution.Content, NodeAdmission.VerdictOf(resolution.Answer)))
            {
                return ResolutionOutcome.Registry;
            }
        }

        if (!await MayNodesResolveAsync(resolution, cancellationToken))
        {
            return LeaveToRegistry(resolution);
        }

        if (!asking.IsCompleted && await admission.AdmitsAsync(resolution, RegistryVerdict.Slow, cancellationToken))
        {
            return ResolutionOutcome.Nodes;
        }

        resolution.Answer = await asking.WaitAsync(cancellationToken);
        var verdict = NodeAdmission.VerdictOf(resolution.Answer);

        // A silent holder is worth waiting for only if the registry cannot serve the pull.
        if (verdict == RegistryVerdict.Outage && resolution.Holding == Holding.Unanswered)
        {
            resolution.Holding = await holdings.FindInOutageAsync(resolution.Content, cancellationToken);
        }

        return await admission.AdmitsAsync(resolution, verdict, cancellationToken) ? ResolutionOutcome.Nodes : ResolutionOutcome.Registry;
    }

    /// <summary>The answer makes or removes the grant, also if the pull no longer waits.</summary>
    private async Task<HostAnswer?> AskAsync(ProbeRequest request, Action onSilent)
    {
        var answer = await health.AskAsync(request, onSilent);
        if (answer is not null)
        {
            grants.OnAnswer(request, answer);
            admission.OnAnswer(request, answer);
        }

        return answer;
    }

    /// <summary>Returns true if the settings and the holders would let the nodes resolve the name in an outage.</summary>
    private async Task<bool> MayNodesResolveAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        if (!admission.IsPossible(resolution.Content, RegistryVerdict.Outage))
        {
            return false;
        }

        return await FindHoldingAsync(resolution, cancellationToken) is Holding.Unanswered or Holding.Named;
    }

    private static ResolutionOutcome LeaveToRegistry(Resolution resolution) =>
        resolution.Holding is null or Holding.Named ? ResolutionOutcome.Registry : ResolutionOutcome.NotHeld;

    private async Task<Holding> FindHoldingAsync(Resolution resolution, CancellationToken cancellationToken) =>
        resolution.Holding ??= await holdings.FindAsync(resolution.Content, isLastChance: true, cancellationToken);
}
