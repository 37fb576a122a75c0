using Peili.AgentApi;
using Peili.Containerd;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// Keeps the grants of the repositories that this node holds current without any pull: it announces the repositories, fetches their
/// lists, and has each checked once a day. So an image that needs no secret gets its grant also if it was here before the agent.
/// </summary>
internal sealed class GrantKeeper(
    AgentOptions options,
    ImageStoreWatcher watcher,
    RegistryPolicy policy,
    NamesWithoutRegistry loaded,
    ClusterOverlay overlay,
    GrantStore store,
    GrantExchange exchange,
    PeerOpener peers,
    GrantRecorder recorder,
    PoolGrants pool,
    AnonymousCheckScope scope,
    GrantStatistics statistics,
    TimeProvider time,
    FailureTable failures)
{
    public const string JobName = "grants";

    /// <summary>
    /// The interval at which repositories that are due are looked for. The first one lets a starting node find its peers.
    /// </summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(20);

    /// <summary>The interval at which a list is compared with those of other holders, in case a change has missed this node.</summary>
    private static readonly TimeSpan s_syncInterval = TimeSpan.FromHours(1);

    /// <summary>A check that meets an outage is repeated with backoff. Imported images may name a registry that never answers.</summary>
    private static readonly TimeSpan s_firstRetry = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_maxRetry = TimeSpan.FromHours(6);

    private static readonly TimeSpan s_probePause = TimeSpan.FromSeconds(1);

    /// <summary>Follows containerd's images until <paramref name="cancellationToken"/> fires.</summary>
    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        var node = await overlay.WaitForStartAsync(cancellationToken);
        var images = new MirroredImages(policy, loaded);
        var isFirst = true;
        await foreach (var snapshot in watcher.WatchAsync(cancellationToken))
        {
            if (images.Update(snapshot) || isFirst)
            {
                var (added, removed) = store.SetHeld(images.ListRepositories(), held => images.Describe(held, time.GetUtcNow()));
                node.Withdraw([.. removed.Select(repository => AnnouncedKeys.Of(GrantExchange.KeyOf(repository)))]);
                node.Announce([.. added.Select(repository => AnnouncedKeys.Of(GrantExchange.KeyOf(repository)))]);

                // The next check compares the list anyway. Until then, the node should not be without one.
                foreach (var list in isFirst ? [] : added.Select(store.Get).Where(list => list.Grants.Count == 0))
                {
                    exchange.ReadAsync(list, isSufficient: _ => true, cancellationToken).Detach("grant exchange");
                }
            }

            isFirst = false;
        }
    }

    /// <summary>Checks the repositories that are due until <paramref name="cancellationToken"/> fires.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        var schedule = new Dictionary<string, Due>(StringComparer.Ordinal);
        while (true)
        {
            await Task.Delay(s_interval, time, cancellationToken);
            var round = new Round(new GrantComparison(store, exchange, peers, time), new HashSet<string>(StringComparer.OrdinalIgnoreCase));
            ILookup<string, ContentRequest>? images = null;
            var held = store.Snapshot().Select(list => list.Repository).ToHashSet(StringComparer.Ordinal);
            foreach (var gone in schedule.Keys.Except(held).ToArray())
            {
                schedule.Remove(gone);
                failures.Clear(JobName, gone);
            }

            foreach (var repository in held.Where(repository => !(schedule.GetValueOrDefault(repository)?.At > time.GetUtcNow())))
            {
                var retry = schedule.GetValueOrDefault(repository)?.Retry ?? s_firstRetry;
                images ??= ImagesOf(watcher.Current!).ToLookup(image => image.QualifiedRepository, StringComparer.Ordinal);
                schedule[repository] = await TryCheckAsync(repository, images[repository], round, cancellationToken)
                    ? new Due(time.GetUtcNow() + s_syncInterval, s_firstRetry)
                    : new Due(time.GetUtcNow() + retry, 2 * retry < s_maxRetry ? 2 * retry : s_maxRetry);
            }

            statistics.MarkAllChecked();
        }
    }

    /// <summary>A defect in one check must not stop the agent, which mirrors without grants too.</summary>
    private async Task<bool> TryCheckAsync(
        string repository, IEnumerable<ContentRequest> images, Round round, CancellationToken cancellationToken)
    {
        try
        {
            var isChecked = await CheckAsync(repository, images, round, cancellationToken);
            failures.Clear(JobName, repository);
            return isChecked;
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            failures.Record(Failure.Of(JobName, repository, exception), exception);
            return false;
        }
    }

    /// <summary>Returns false if the registry is needed, but has an outage. <paramref name="round"/> remembers that.</summary>
    private async Task<bool> CheckAsync(
        string repository, IEnumerable<ContentRequest> images, Round round, CancellationToken cancellationToken)
    {
        // The registry may have deleted some of the images, so each check takes another one.
        if (images.Shuffle().FirstOrDefault() is not { Registry: { } registry } image)
        {
            return false;
        }

        var request = new ProbeRequest(registry, image.Path);
        bool IsDue(GrantList list) => list.NeedsCheck(time.GetUtcNow()) || recorder.IsNodeAccountDue(list, request);
        var known = await round.Comparison.CompareAsync(repository, list => !IsDue(list), cancellationToken);
        if (!IsDue(known) || pool.IsListed(repository) || HostsTarget.IsReleased(options.StatePath))
        {
            return true;
        }

        // A dead mirror must not hold up the repositories whose checks go past it.
        var target = scope.FindLastHost(request) ?? registry;
        if (round.Failing.Contains(target))
        {
            return false;
        }

        var answer = known.NeedsCheck(time.GetUtcNow()) ? await recorder.CheckPublicAsync(request, cancellationToken) : null;

        // A registry may limit the rate of anonymous clients alone.
        if (answer is not { IsOutage: true, Status: null } && recorder.IsNodeAccountDue(store.Get(repository), request))
        {
            var ofNode = await recorder.CheckNodeAccountAsync(request, cancellationToken);
            answer = answer is { IsOutage: true } ? answer : ofNode;
        }

        await Task.Delay(s_probePause, time, cancellationToken);

        // A status may concern one repository alone, such as a proxy project.
        if (answer is { IsOutage: true, Status: null })
        {
            round.Failing.Add(target);
        }

        return answer is not { IsOutage: true };
    }

    /// <summary>Returns the mirrored images by digest: tags move, and some hosts serve digests only.</summary>
    private IEnumerable<ContentRequest> ImagesOf(ImageStoreSnapshot snapshot)
    {
        foreach (var (name, target) in snapshot.Targets)
        {
            if (ContentRequest.Parse(name) is { Registry: not null } image && policy.Allows(name, target) && !loaded.HasNoRegistry(image))
            {
                yield return image.At(target);
            }
        }
    }

    /// <summary>What the checks that are due at the same time share.</summary>
    /// <param name="Comparison">Their connections to other holders.</param>
    /// <param name="Failing">The hosts that have had an outage.</param>
    private sealed record Round(GrantComparison Comparison, HashSet<string> Failing);

    /// <summary>The next check of a repository.</summary>
    /// <param name="At">Its time.</param>
    /// <param name="Retry">The wait after it, if it meets an outage.</param>
    private sealed record Due(DateTimeOffset At, TimeSpan Retry);
}
