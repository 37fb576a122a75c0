using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>Finds out whether the cluster holds an image.</summary>
internal interface IHoldings
{
    /// <inheritdoc cref="Holdings.FindAsync(ContentRequest, bool, CancellationToken)"/>
    Task<Holding> FindAsync(ContentRequest question, bool isLastChance, CancellationToken cancellationToken);

    /// <inheritdoc cref="Holdings.FindInOutageAsync"/>
    Task<Holding> FindInOutageAsync(ContentRequest question, CancellationToken cancellationToken);

    /// <inheritdoc cref="Holdings.ExistsAsync"/>
    Task<bool> ExistsAsync(ContentRequest content, CancellationToken cancellationToken);
}
