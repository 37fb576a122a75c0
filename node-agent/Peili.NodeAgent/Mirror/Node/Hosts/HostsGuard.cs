namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>
/// Reverts hosts files with which containerd no longer reaches a registry. Protects nodes whose containerd differs from the model.
/// </summary>
internal sealed class HostsGuard(HostsKeeper keeper, MissProbe probe)
{
    private volatile HostsRevision? _tested;

    /// <summary>The last revision that passed the test.</summary>
    public HostsRevision? Tested => _tested;

    /// <summary>Tests each new revision. An inconclusive test is repeated when the keeper next reads the files, within a minute.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await foreach (var revision in keeper.Revisions.ReadAllAsync(cancellationToken))
        {
            if (revision != _tested)
            {
                await TestAsync(revision, cancellationToken);
            }
        }
    }

    /// <summary>The control runs second, so that a healthy node needs one pull and its first write waits for nothing.</summary>
    private async Task TestAsync(HostsRevision revision, CancellationToken cancellationToken)
    {
        var result = await probe.RunAsync(revision.HasMirrors, cancellationToken);
        if (result == MissResult.Reached)
        {
            _tested = revision;
        }
        else if (result == MissResult.Lost)
        {
            // A miss that is lost without our files too is not their fault. Any other revision is tested again when it is written again.
            var control = await keeper.RevertIfAsync(revision, () => probe.RunAsync(revision.HasMirrors, cancellationToken));
            _tested = control == MissResult.Lost ? revision : null;
        }
    }
}
