using Peili.Overlay.Membership;

namespace Peili.Overlay.Core;

/// <summary>
/// Gives each attempt to join the addresses that are known already, and resolves names meanwhile. Cluster DNS is silent on a new node
/// until its network plugin runs.
/// </summary>
/// <param name="options">Provides the seeds.</param>
/// <param name="joiner">Makes the attempts.</param>
/// <param name="runLocked">Runs an action under the member's lock, unless the member has stopped.</param>
/// <param name="stopping">Cancels the resolution.</param>
internal sealed class SeedResolver(OverlayOptions options, Joiner joiner, Action<Action> runLocked, CancellationToken stopping)
{
    /// <summary>The result of the last resolution; null until the first has ended.</summary>
    private IReadOnlyList<PeerAddress>? resolved;
    private bool isResolving;

    /// <summary>Makes one attempt. The caller holds the member's lock.</summary>
    public void Resolve()
    {
        if (isResolving)
        {
            JoinThroughKnownAddresses();
            return;
        }

        var resolving = options.Seeds(stopping);
        if (resolving.IsCompletedSuccessfully)
        {
            resolved = resolving.Result;
            joiner.JoinThrough(resolved);
            return;
        }

        isResolving = true;
        joiner.AwaitsNames = resolved is null;
        _ = WaitAsync(resolving);
        JoinThroughKnownAddresses();
    }

    private void JoinThroughKnownAddresses() => joiner.JoinThrough([.. options.SeedAddresses(), .. resolved ?? []]);

    private async Task WaitAsync(ValueTask<IReadOnlyList<PeerAddress>> resolving)
    {
        IReadOnlyList<PeerAddress> found;
        try
        {
            found = await resolving;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The member retries names that do not resolve. The provider logs them.
            found = [];
        }

        runLocked(() => Complete(found));
    }

    private void Complete(IReadOnlyList<PeerAddress> found)
    {
        var hasNews = resolved is null || found.Except(resolved).Any();
        resolved = found;
        isResolving = false;
        joiner.AwaitsNames = false;

        // An attempt that is under way has scheduled the next one, which gets these addresses.
        if (hasNews && !joiner.IsPulling)
        {
            joiner.JoinThrough(found);
        }
    }
}
