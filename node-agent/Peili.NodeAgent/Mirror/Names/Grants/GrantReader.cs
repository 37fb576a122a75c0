using Peili.AgentApi;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Finds out whether credentials have a grant, from this node's list and those of other holders.</summary>
internal sealed class GrantReader(
    AgentOptions options, GrantStore store, IGrantExchange exchange, CredentialHashes hashes, TimeProvider time)
{
    /// <summary>Returns what the grants say of a request's credentials.</summary>
    public async Task<Access> CheckAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        if (RepositoryPrefix.AnyMatches(options.Upstream.NodeCredentials, request.Repository))
        {
            return Access.Granted;
        }

        if (!options.UsesGrants)
        {
            return Access.Unknown;
        }

        var list = await exchange.ExchangeAsync(store.Get(request.Repository), Reach.Few, cancellationToken);
        var access = await JudgeAsync(list, request, cancellationToken);
        if (access >= Access.Granted)
        {
            return access;
        }

        // The few may be new holders, which have not received the list yet.
        list = await exchange.ExchangeAsync(list, Reach.All, cancellationToken);
        return await JudgeAsync(list, request, cancellationToken);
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

    private async Task<Access> JudgeAsync(GrantList list, ProbeRequest request, CancellationToken cancellationToken)
    {
        if (list.IsPublic())
        {
            return Access.Public;
        }

        if (!list.HasCredentials())
        {
            return Access.Unknown;
        }

        var key = await hashes.ComputeAsync(request, list, cancellationToken);
        return list.FindValid(key.Id) is null ? Access.Denied : Access.Granted;
    }
}
