using Peili.AgentApi;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>The grants that the other holders of a repository have.</summary>
internal interface IGrantExchange
{
    /// <inheritdoc cref="GrantExchange.ExchangeAsync"/>
    Task<GrantList> ExchangeAsync(GrantList list, Reach reach, CancellationToken cancellationToken);

    /// <inheritdoc cref="GrantExchange.ReadAsync"/>
    Task<GrantList> ReadAsync(GrantList list, Func<GrantList, bool> isSufficient, CancellationToken cancellationToken);
}
