namespace Peili.Operator.Features.Page;

/// <summary>What mirroring saved, over all nodes.</summary>
/// <param name="FromPeers">Bytes from other nodes since the agents started.</param>
/// <param name="FromLocal">Bytes from the nodes' own stores since the agents started.</param>
/// <param name="FromUpstream">Bytes from upstream since the agents started.</param>
/// <param name="Buckets">The last six hours, as far back as operators have counted, the newest last.</param>
internal sealed record SavingsReport(long FromPeers, long FromLocal, long FromUpstream, IReadOnlyList<SavingsBucket> Buckets);
