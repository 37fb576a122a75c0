using Google.Protobuf;
using Peili.AgentApi;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Grants;

/// <summary>
/// Turns a registry's answers into grants, and tells the other holders. Its probes do not count for the registry's health.
/// </summary>
internal sealed partial class GrantRecorder(
    GrantStore store,
    GrantExchange exchange,
    CredentialHashes hashes,
    HostSequence hosts,
    FailedLogins logins,
    GrantStatistics statistics,
    TimeProvider time,
    ILogger<GrantRecorder> logger) : IDisposable
{
    private const int MaxRecentChecks = 1024;

    /// <summary>A repository that has become private is noticed by the first pull after this time.</summary>
    private static readonly TimeSpan s_publicRecheck = TimeSpan.FromMinutes(10);

    /// <summary>A younger grant is not renewed, because a change goes to all holders.</summary>
    private static readonly TimeSpan s_renewal = TimeSpan.FromHours(12);

    private readonly ExpiringMap<string, bool> _recentChecks = new(MaxRecentChecks, s_publicRecheck, time);

    /// <summary>Makes or renews the grant of a pull that has probably succeeded.</summary>
    /// <param name="request">The pull's request.</param>
    /// <param name="answer">The answer to its probe; null if there was none.</param>
    /// <param name="cancellationToken">Fires when the agent stops.</param>
    public async Task AcceptAsync(ProbeRequest request, HostAnswer? answer, CancellationToken cancellationToken)
    {
        var anonymous = _recentChecks.Contains(request.Repository) ? null : await CheckPublicAsync(request, cancellationToken);
        if (anonymous is { Outcome: HostOutcome.Missing })
        {
            answer ??= await ProbeAsync(request, cancellationToken);
            if (answer.IsProof)
            {
                // The registry hides the image from anonymous clients.
                await RemoveAsync(request with { Credentials = PullCredentials.Anonymous }, cancellationToken);
            }
        }

        if (store.Get(request.Repository).IsPublic())
        {
            return;
        }

        if (!request.Credentials.HasSecret)
        {
            if (anonymous is { IsDenied: true } && (answer ?? await ProbeAsync(request, cancellationToken)).Outcome == HostOutcome.Found)
            {
                statistics.SuggestNodeCredentials(request.Registry);
            }

            return;
        }

        var id = await hashes.ComputeAsync(request, cancellationToken);
        if (IsYoungerThan(store.Get(request.Repository).FindValid(id), s_renewal))
        {
            return;
        }

        var proof = answer is { IsProof: true } ? answer : await ProbeAsync(request, cancellationToken);
        if (proof.IsProof)
        {
            await GrantAsync(request.Repository, id, cancellationToken);
        }
        else if (proof is { IsDenied: true, IsRemembered: false })
        {
            await RemoveAsync(request, cancellationToken);
        }
    }

    /// <summary>Probes a pull that may have failed at the registry, if a grant says that it should not.</summary>
    public async Task ReviewAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(request.Repository), Reach.Few, cancellationToken);
        await ReviewPublicAsync(list, request, cancellationToken);
        if (request.Credentials.HasSecret && list.HasCredentials()
            && list.FindValid(await hashes.ComputeAsync(request, cancellationToken)) is not null
            && await ProbeAsync(request, cancellationToken) is { IsDenied: true, IsRemembered: false })
        {
            await RemoveAsync(request, cancellationToken);
        }
    }

    /// <summary>Removes the grant of credentials that the registry has refused. The repository may have become private too.</summary>
    public async Task RevokeAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var list = await RemoveAsync(request, cancellationToken);
        await ReviewPublicAsync(list, request, cancellationToken);
    }

    /// <summary>Renews the grant by which a pull got an image that the registry has deleted.</summary>
    public async Task RenewAsync(ProbeRequest request, Access access, CancellationToken cancellationToken)
    {
        var id = access == Access.Public ? GrantLists.PublicId : await hashes.ComputeAsync(request, cancellationToken);
        var list = await exchange.ExchangeAsync(store.Get(request.Repository), Reach.Few, cancellationToken);
        if (list.FindValid(id) is not null)
        {
            await GrantAsync(request.Repository, id, cancellationToken);
        }
    }

    /// <summary>
    /// Asks without any credentials, not even the node's. Returns null if another node has just found the repository public.
    /// </summary>
    public async Task<HostAnswer?> CheckPublicAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(request.Repository), Reach.Few, cancellationToken);
        store.Merge(list, isAwaited: true);
        if (IsYoungerThan(list.FindValid(GrantLists.PublicId), s_publicRecheck))
        {
            return null;
        }

        var anonymous = request with { Credentials = PullCredentials.Anonymous };
        var answer = await ProbeAsync(anonymous, cancellationToken);
        if (answer.IsOutage)
        {
            return answer;
        }

        store.Merge(list.Checked(time.GetUtcNow()), isAwaited: true);
        if (answer.IsProof)
        {
            await GrantAsync(request.Repository, GrantLists.PublicId, cancellationToken);
        }
        else if (answer.IsDenied)
        {
            await RemoveAsync(anonymous, cancellationToken);
        }

        _recentChecks.Set(request.Repository, true);
        return answer;
    }

    public void Dispose() => _recentChecks.Dispose();

    private async Task ReviewPublicAsync(GrantList list, ProbeRequest request, CancellationToken cancellationToken)
    {
        var anonymous = request with { Credentials = PullCredentials.Anonymous };
        if (list.IsPublic() && (await ProbeAsync(anonymous, cancellationToken)).IsDenied)
        {
            await RemoveAsync(anonymous, cancellationToken);
        }
    }

    /// <summary>Removes the grant of a request's credentials, if they have one. Returns the list as it is then.</summary>
    private async Task<GrantList> RemoveAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(request.Repository), Reach.Few, cancellationToken);
        if (request.Credentials.HasSecret && !list.HasCredentials())
        {
            return list;
        }

        var id = await hashes.ComputeAsync(request, cancellationToken);
        if (list.FindValid(id) is null)
        {
            return list;
        }

        // The refusal may concern one image alone, so the next pull that succeeds checks again.
        _recentChecks.Remove(request.Repository);
        LogRevoked(request.Repository, request.Credentials.HasSecret ? "credentials that it accepted before" : "anonymous pulls");
        return await exchange.ExchangeAsync(list.With(id, isRevoked: true, time.GetUtcNow()), Reach.All, cancellationToken);
    }

    private async Task GrantAsync(string repository, ByteString id, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(repository), Reach.Few, cancellationToken);
        if (IsYoungerThan(list.FindValid(id), s_renewal))
        {
            store.Merge(list, isAwaited: true);
            return;
        }

        list = list.With(id, isRevoked: false, time.GetUtcNow());
        store.Merge(list, isAwaited: true);
        await exchange.ExchangeAsync(list, Reach.All, cancellationToken);
    }

    private async Task<HostAnswer> ProbeAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        if (logins.FindRefusal(request) is { } refusal)
        {
            return refusal;
        }

        var answer = await hosts.AskAsync(request with { Purpose = ProbePurpose.Grant }, () => { }, cancellationToken);
        logins.Record(request, answer);
        return answer;
    }

    private bool IsYoungerThan(Grant? grant, TimeSpan age) =>
        grant is not null && time.GetUtcNow().ToUnixTimeMilliseconds() - grant.ChangedAt < age.TotalMilliseconds;

    [LoggerMessage(EventId = 522, Level = LogLevel.Information, Message = "{Repository} now refuses {Who}. Their grant is removed")]
    private partial void LogRevoked(string repository, string who);
}
