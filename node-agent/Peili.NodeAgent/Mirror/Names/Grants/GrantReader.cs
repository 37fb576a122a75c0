using Peili.AgentApi;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Finds out whether credentials have a grant, from this node's list and those of other holders.</summary>
internal sealed class GrantReader(
    AgentOptions options, GrantStore store, IGrantExchange exchange, PoolGrants pool, CredentialHashes hashes, TimeProvider time)
{
    /// <summary>Returns what the grants say of a request's credentials. The lists in the options do not count.</summary>
    /// <param name="request">The pull's request.</param>
    /// <param name="findDigest">Returns the image that the nodes would serve. Called only for grants of single images.</param>
    /// <param name="isThorough">True if the pull fails without a grant.</param>
    /// <param name="cancellationToken">Ends the requests to other holders.</param>
    public async Task<Permit> CheckAsync(
        ProbeRequest request, Func<Task<Digest?>> findDigest, bool isThorough, CancellationToken cancellationToken)
    {
        if (!options.UsesGrants)
        {
            return new Permit(Access.Unknown);
        }

        var digest = new Lazy<Task<Digest?>>(findDigest);
        var list = await exchange.ExchangeAsync(store.Get(request.Repository), Reach.Few, cancellationToken);
        var permit = await JudgeAsync(list, request, digest, cancellationToken);
        if (permit.IsGranted || !isThorough)
        {
            return permit;
        }

        // The few may be new holders, which have not received the list yet.
        list = await exchange.ExchangeAsync(list, Reach.All, cancellationToken);
        return await JudgeAsync(list, request, digest, cancellationToken);
    }

    /// <inheritdoc cref="RepositoryHosts"/>
    public async Task<IReadOnlySet<string>> FindHostsAsync(string repository, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(repository), Reach.Few, cancellationToken);
        return list.FindHosts(time.GetUtcNow());
    }

    /// <summary>
    /// Returns true if the registry has refused a password for a repository so recently that it may have locked an account.
    /// </summary>
    public async Task<bool> HasRecentRefusalAsync(string repository, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(repository), Reach.Few, cancellationToken);
        return time.GetUtcNow().ToUnixTimeMilliseconds() - list.RefusedAt < Logins.LockoutTime.TotalMilliseconds;
    }

    private async Task<Permit> JudgeAsync(
        GrantList list, ProbeRequest request, Lazy<Task<Digest?>> findDigest, CancellationToken cancellationToken)
    {
        if (list.IsPublic())
        {
            return new Permit(Access.Public) { Key = GrantKey.Public };
        }

        if (pool.FindKey(list) is { } ofPool)
        {
            return new Permit(Access.Granted) { Key = ofPool };
        }

        var keys = pool.KeysOf(list.HasAnySecret() ? await hashes.ComputeAsync(request, list, cancellationToken) : GrantKey.Public);
        if (Array.Find(keys, key => list.FindValid(key.Id) is not null) is { } valid)
        {
            return new Permit(Access.Granted) { Key = valid };
        }

        var hasImages = keys.Append(GrantKey.Import).Any(key => list.ImagesOf(key).Count > 0);
        if (hasImages && await findDigest.Value is { } digest
            && (list.IsImported(digest) || Array.Exists(keys, key => list.HasPulled(key, request.Path!, digest))))
        {
            return new Permit(Access.Granted) { Image = digest };
        }

        return new Permit(list.HasCredentials() ? Access.Denied : Access.Unknown);
    }
}
