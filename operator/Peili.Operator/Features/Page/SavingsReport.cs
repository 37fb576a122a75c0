namespace Peili.Operator.Features.Page;

/// <summary>What mirroring saved, over all nodes.</summary>
/// <param name="Since">When the three totals begin; null if no agent has run.</param>
/// <param name="FromPeers">Bytes from other nodes.</param>
/// <param name="FromLocal">Bytes from the nodes' own stores.</param>
/// <param name="FromUpstream">Bytes from upstream.</param>
/// <param name="Buckets">The last six hours, as far back as operators have counted, the newest last.</param>
internal sealed record SavingsReport(
    DateTimeOffset? Since, long FromPeers, long FromLocal, long FromUpstream, IReadOnlyList<SavingsBucket> Buckets);
