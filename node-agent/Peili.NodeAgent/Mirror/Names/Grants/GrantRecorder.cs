using Peili.AgentApi;
using Peili.NodeAgent.Common;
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
    GrantStore store,
    GrantUpdates updates,
    PoolGrants pool,
    AwaitedImages awaited,
    CredentialHashes hashes,
    HostSequence hosts,
    AnonymousCheckScope scope,
    Logins logins,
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

        await updates.ApplyAsync(request.Repository, list => list.WithHost(answer?.ServedBy, Now), cancellationToken);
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
        else if (answer is not null || !pool.IsOpen(store.Get(request.Repository)))
        {
            // The repository is not public, so containerd has credentials of its own.
            await RecordNodeAccountAsync(request, answer ?? await AskAsync(request, cancellationToken), cancellationToken);
        }
    }

    /// <summary>Removes the grant of credentials that the registry has refused. The repository may have become private too.</summary>
    public async Task RevokeAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        if (request.Credentials.HasSecret)
        {
            await updates.ApplyAsync(request.Repository, list => list.WithRefusal(Now), cancellationToken);
        }
        else if (hosts.MayAddCredentials(request))
        {
            await pool.RecordAsync(request.Repository, pool.NodeAccount, isAccepted: false, cancellationToken);
        }

        var remaining = await RemoveAsync(request, cancellationToken);
        var anonymous = request.WithoutCredentials();
        if (remaining.IsPublic() && (await AskAsync(anonymous, cancellationToken)).RevokesGrant)
        {
            await RemoveAsync(anonymous, cancellationToken);
        }
    }

    /// <summary>Renews the grant by which a pull got an image that the registry has deleted.</summary>
    public Task RenewAsync(string repository, GrantKey key, CancellationToken cancellationToken) =>
        updates.ApplyAsync(repository, list => list.FindValid(key.Id) is null ? list : list.WithUse(key, Now), cancellationToken);

    /// <summary>Asks without any credentials, not even the node's.</summary>
    public Task<HostAnswer> CheckPublicAsync(ProbeRequest request, CancellationToken cancellationToken) =>
        CheckPublicUpToAsync(request, scope.FindLastHost(request), cancellationToken);

    /// <summary>Returns true if containerd may have credentials of its own for a private repository, and was not asked today.</summary>
    public bool IsNodeAccountDue(GrantList list, ProbeRequest request) =>
        !list.IsPublic() && list.NeedsResult(pool.NodeAccount, Now) && hosts.MayAddCredentials(request);

    /// <summary>Asks as containerd does for a pod without secrets.</summary>
    public async Task<HostAnswer> CheckNodeAccountAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var withoutSecret = new ProbeRequest(request.Registry, request.Path) { LastHost = scope.FindLastHost(request) };
        var answer = await AskAsync(withoutSecret, cancellationToken);
        await RecordNodeAccountAsync(withoutSecret, answer, cancellationToken);
        return answer;
    }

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
            await updates.ApplyAsync(request.Repository, list => list.Checked(Now).WithHost(answer.ServedBy, Now), cancellationToken);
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

        var list = await updates.ReadAsync(request.Repository, list => !IsPublicCheckDue(list, request), cancellationToken);
        return IsPublicCheckDue(list, request);
    }

    /// <summary>A pull without a secret has succeeded only if the repository is public, or if containerd has credentials.</summary>
    private bool IsPublicCheckDue(GrantList list, ProbeRequest request) =>
        list.NeedsCheck(Now) || (!request.Credentials.HasSecret && !pool.IsOpen(list));

    private Task RecordPublicAsync(string repository, HostAnswer answer, CancellationToken cancellationToken) => updates.ApplyAsync(
        repository, list => list.WithUse(GrantKey.Public, Now).Checked(Now).WithHost(answer.ServedBy, Now), cancellationToken);

    /// <summary>Only a refusal of the credentials ends the grant. A 404 may mean that the registry has deleted this one image.</summary>
    private async Task RecordNodeAccountAsync(ProbeRequest request, HostAnswer answer, CancellationToken cancellationToken)
    {
        await updates.ApplyAsync(request.Repository, list => list.WithHost(answer.ServedBy, Now), cancellationToken);
        var isAccepted = answer.ServedBy is not null;
        var hasGrant = store.Get(request.Repository).FindValid(pool.NodeAccount.Id) is not null;
        if (isAccepted || answer.RevokesGrant || (!answer.IsOutage && !hasGrant))
        {
            await pool.RecordAsync(request.Repository, pool.NodeAccount, isAccepted, cancellationToken);
        }
    }

    private async Task GrantAsync(ProbeRequest request, HostAnswer? answer, CancellationToken cancellationToken)
    {
        // Another holder's grant spares this node a slow hash.
        var known = await updates.ReadAsync(request.Repository, GrantLists.HasCredentials, cancellationToken);
        var key = await hashes.ComputeAsync(request, known, cancellationToken);
        if (answer?.ServedBy is null && Array.Find(pool.KeysOf(key), each => !known.NeedsProof(each, Now)) is { } fresh)
        {
            await updates.ApplyAsync(request.Repository, AddingImage(request, answer, fresh), cancellationToken);
            return;
        }

        var proof = answer?.ServedBy is null ? await AskAsync(request, cancellationToken) : answer;
        if (proof.ServedBy is not null)
        {
            var accepted = proof.IsProof ? key : pool.Restrict(key);
            var addImage = AddingImage(request, proof, accepted);
            await updates.ApplyAsync(
                request.Repository, list => addImage(list.WithUse(accepted, Now)).WithHost(proof.ServedBy, Now), cancellationToken);
        }
        else if (proof.RevokesGrant)
        {
            await RemoveAsync(request, cancellationToken);
        }
    }

    /// <summary>Returns the change that adds a pull's image to its grant. An image whose digest is unknown is added on arrival.</summary>
    private Func<GrantList, GrantList> AddingImage(ProbeRequest request, HostAnswer? answer, GrantKey key)
    {
        var pulled = new ContentRequest(request.Path!, request.Registry);
        if ((pulled.Digest ?? answer?.Digest ?? awaited.Add(pulled, key)) is not { } digest)
        {
            return list => list;
        }

        var image = GrantedImages.Describe(pulled.Path, digest, Now);
        return list => list.WithImage(key, image, Now);
    }

    /// <summary>Removes the grant of a request's credentials, if they have one. Returns the list as it is then.</summary>
    private async Task<GrantList> RemoveAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var list = await updates.ReadLatestAsync(request.Repository, cancellationToken);
        if (request.Credentials.HasSecret && !list.HasAnySecret())
        {
            return list;
        }

        var keys = pool.KeysOf(await hashes.ComputeAsync(request, list, cancellationToken));
        var granted = Array.FindAll(keys, key => list.Find(key.Id) is { Revoked: false });
        if (granted.Length == 0)
        {
            return list;
        }

        // The refusal may concern one image alone, so the next pull that succeeds checks again.
        _recentChecks.Remove(request.Repository);
        LogRevoked(request.Repository, request.Credentials.HasSecret ? "credentials that it accepted before" : "anonymous pulls");
        var revoked = granted.Aggregate(list, (rest, key) => rest.With(key.Id, isRevoked: true, Now));
        return await updates.SendRevocationAsync(revoked, cancellationToken);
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
