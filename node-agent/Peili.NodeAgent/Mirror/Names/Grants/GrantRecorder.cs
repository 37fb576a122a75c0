using Peili.AgentApi;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// Turns a registry's answers into grants, and tells the other holders. Its own requests do not count for the registry's health.
/// </summary>
internal sealed partial class GrantRecorder(
    AgentOptions options,
    GrantStore store,
    IGrantExchange exchange,
    CredentialHashes hashes,
    HostSequence hosts,
    AnonymousCheckScope scope,
    Logins logins,
    GrantStatistics statistics,
    TimeProvider time,
    ILogger<GrantRecorder> logger) : IDisposable
{
    private const int MaxRecentChecks = 1024;

    /// <summary>The minimum interval of a node's anonymous checks of one repository.</summary>
    private static readonly TimeSpan s_publicRecheck = TimeSpan.FromMinutes(10);

    private readonly ExpiringMap<string, bool> _recentChecks = new(MaxRecentChecks, s_publicRecheck, time);

    private DateTimeOffset Now => time.GetUtcNow();

    /// <summary>Makes or renews the grant of a pull that has succeeded.</summary>
    /// <param name="request">The pull's request.</param>
    /// <param name="answer">The registry's answer; null if only containerd has seen it.</param>
    /// <param name="cancellationToken">Fires when the agent stops.</param>
    public async Task AcceptAsync(ProbeRequest request, HostAnswer? answer, CancellationToken cancellationToken)
    {
        if (answer is null && scope.NeedsServingHost(request) && await IsPublicCheckDueAsync(request, cancellationToken))
        {
            answer = await AskAsync(request, cancellationToken);
        }

        if (answer is { IsProof: true, IsAnonymous: true })
        {
            await RecordPublicAsync(request.Repository, answer, cancellationToken);
            return;
        }

        await UpdateAsync(request.Repository, list => list.WithHost(answer?.ServedBy, Now), cancellationToken);
        var anonymous = await CheckPublicIfDueAsync(request, answer?.ServedBy, cancellationToken);
        var isHidden = anonymous is { Outcome: HostOutcome.Missing } && store.Get(request.Repository).IsPublic();
        if (isHidden && (answer ??= await AskAsync(request, cancellationToken)).IsProof)
        {
            await RemoveAsync(request.WithoutCredentials(), cancellationToken);
        }

        if (store.Get(request.Repository).IsPublic())
        {
            return;
        }

        if (request.Credentials.HasSecret)
        {
            await GrantAsync(request, answer, cancellationToken);
        }
        else if (anonymous is { IsDenied: true }
            && (answer ?? await AskAsync(request, cancellationToken)) is { Outcome: HostOutcome.Found } found)
        {
            statistics.SuggestNodeCredentials(request.Registry);
            await UpdateAsync(request.Repository, list => list.WithHost(found.ServedBy, Now), cancellationToken);
        }
    }

    /// <summary>Removes the grant of credentials that the registry has refused. The repository may have become private too.</summary>
    public async Task RevokeAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        if (request.Credentials.HasSecret)
        {
            await UpdateAsync(request.Repository, list => list.WithRefusal(Now), cancellationToken);
        }

        var remaining = await RemoveAsync(request, cancellationToken);
        var anonymous = request.WithoutCredentials();
        if (remaining.IsPublic() && (await AskAsync(anonymous, cancellationToken)).RevokesGrant)
        {
            await RemoveAsync(anonymous, cancellationToken);
        }
    }

    /// <summary>Renews the grant by which a pull got an image that the registry has deleted.</summary>
    public async Task RenewAsync(ProbeRequest request, Access access, CancellationToken cancellationToken)
    {
        var known = await ReadLatestAsync(request.Repository, cancellationToken);
        var key = access == Access.Public ? GrantKey.Public : await hashes.ComputeAsync(request, known, cancellationToken);
        await UpdateAsync(request.Repository, list => list.FindValid(key.Id) is null ? list : list.WithUse(key, Now), cancellationToken);
    }

    /// <summary>Asks without any credentials, not even the node's.</summary>
    public Task<HostAnswer> CheckPublicAsync(ProbeRequest request, CancellationToken cancellationToken) =>
        CheckPublicUpToAsync(request, scope.FindLastHost(request), cancellationToken);

    public void Dispose() => _recentChecks.Dispose();

    private async Task<HostAnswer> CheckPublicUpToAsync(ProbeRequest request, string? lastHost, CancellationToken cancellationToken)
    {
        var anonymous = request.WithoutCredentials() with { LastHost = lastHost };
        var answer = await AskAsync(anonymous, cancellationToken);
        if (answer.IsProof)
        {
            await RecordPublicAsync(request.Repository, answer, cancellationToken);
        }
        else if (!answer.IsOutage)
        {
            GrantList MarkChecked(GrantList list) => lastHost is null ? list.FullyChecked(Now) : list.Checked(Now);
            await UpdateAsync(request.Repository, list => MarkChecked(list).WithHost(answer.ServedBy, Now), cancellationToken);
        }

        if (answer.RevokesGrant)
        {
            await RemoveAsync(anonymous, cancellationToken);
        }

        // Pulls with a secret must not run into the limit for anonymous clients again and again.
        if (!answer.IsOutage || answer.Outcome == HostOutcome.RateLimited)
        {
            _recentChecks.Set(request.Repository, true);
        }

        return answer;
    }

    private async Task<HostAnswer?> CheckPublicIfDueAsync(ProbeRequest request, string? servedBy, CancellationToken cancellationToken)
    {
        if (!await IsPublicCheckDueAsync(request, cancellationToken))
        {
            return null;
        }

        // A mirror's login must not revoke the grant of a host behind it. The daily check asks that host, without this pull's tag.
        var lastHost = scope.FindLastHost(request, servedBy);
        var mayBePublicBehind = store.Get(request.Repository).IsPublic() && lastHost != scope.FindLastHost(request);
        return mayBePublicBehind ? null : await CheckPublicUpToAsync(request, lastHost, cancellationToken);
    }

    private async Task<bool> IsPublicCheckDueAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        if (_recentChecks.Contains(request.Repository))
        {
            return false;
        }

        var list = await ReadAsync(request.Repository, list => !IsPublicCheckDue(list, request), cancellationToken);
        return IsPublicCheckDue(list, request);
    }

    private bool IsPublicCheckDue(GrantList list, ProbeRequest request)
    {
        if (scope.IsDue(list))
        {
            return true;
        }

        if (list.FindValid(GrantLists.PublicId) is not { } grant)
        {
            // The pull has succeeded, so either the repository is public, or containerd has credentials of its own.
            return !request.Credentials.HasSecret;
        }

        // Only with Verified does the grant of a repository that has become private give its images away.
        var age = Now - DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(grant.ChangedAt, 0, Now.ToUnixTimeMilliseconds()));
        return options.PrivateImages == PrivateImages.Verified && age >= s_publicRecheck;
    }

    private Task RecordPublicAsync(string repository, HostAnswer answer, CancellationToken cancellationToken) => UpdateAsync(
        repository, list => list.WithUse(GrantKey.Public, Now).FullyChecked(Now).WithHost(answer.ServedBy, Now), cancellationToken);

    private async Task GrantAsync(ProbeRequest request, HostAnswer? answer, CancellationToken cancellationToken)
    {
        // Another holder's grant spares this node a slow hash.
        var known = await ReadAsync(request.Repository, GrantLists.HasCredentials, cancellationToken);
        var key = await hashes.ComputeAsync(request, known, cancellationToken);
        var hasProof = answer is { IsProof: true };
        if (!hasProof && !known.NeedsProof(key, Now))
        {
            return;
        }

        var proof = hasProof ? answer! : await AskAsync(request, cancellationToken);
        if (proof.IsProof)
        {
            await UpdateAsync(request.Repository, list => list.WithUse(key, Now).WithHost(proof.ServedBy, Now), cancellationToken);
        }
        else if (proof.RevokesGrant)
        {
            await RemoveAsync(request, cancellationToken);
        }
        else
        {
            await UpdateAsync(request.Repository, list => list.WithHost(proof.ServedBy, Now), cancellationToken);
        }
    }

    /// <summary>Removes the grant of a request's credentials, if they have one. Returns the list as it is then.</summary>
    private async Task<GrantList> RemoveAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var list = await ReadLatestAsync(request.Repository, cancellationToken);
        if (request.Credentials.HasSecret && !list.HasCredentials())
        {
            return list;
        }

        var key = await hashes.ComputeAsync(request, list, cancellationToken);
        if (list.FindValid(key.Id) is null)
        {
            return list;
        }

        // The refusal may concern one image alone, so the next pull that succeeds checks again.
        _recentChecks.Remove(request.Repository);
        LogRevoked(request.Repository, request.Credentials.HasSecret ? "credentials that it accepted before" : "anonymous pulls");
        return await exchange.ExchangeAsync(list.With(key.Id, isRevoked: true, Now), Reach.All, cancellationToken);
    }

    /// <summary>Applies a change on all holders. One that this node's list already has costs no request.</summary>
    private async Task UpdateAsync(string repository, Func<GrantList, GrantList> change, CancellationToken cancellationToken)
    {
        var list = await ReadAsync(repository, list => change(list).Equals(list), cancellationToken);
        var changed = change(list);
        if (!changed.Equals(list))
        {
            store.Merge(changed, isAwaited: true);
            await exchange.ExchangeAsync(changed, Reach.EveryZone, cancellationToken);
        }
    }

    /// <summary>Returns this node's list if it is sufficient, and otherwise asks as few holders as possible.</summary>
    private async Task<GrantList> ReadAsync(string repository, Func<GrantList, bool> isSufficient, CancellationToken cancellationToken)
    {
        var list = store.Get(repository);
        if (!isSufficient(list))
        {
            list = await exchange.ReadAsync(list, isSufficient, cancellationToken);
            store.Merge(list, isAwaited: true);
        }

        return list;
    }

    private async Task<GrantList> ReadLatestAsync(string repository, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(repository), Reach.Few, cancellationToken);
        store.Merge(list, isAwaited: true);
        return list;
    }

    private async Task<HostAnswer> AskAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        if (logins.FindRefusal(request) is { } refusal)
        {
            return refusal;
        }

        var forGrant = request with { Purpose = ProbePurpose.Grant, NeedsDescriptor = false, Logins = null };
        return logins.Record(request, await hosts.AskAsync(forGrant, () => { }, cancellationToken));
    }

    [LoggerMessage(EventId = 522, Level = LogLevel.Information, Message = "{Repository} now refuses {Who}. Their grant is removed")]
    private partial void LogRevoked(string repository, string who);
}
