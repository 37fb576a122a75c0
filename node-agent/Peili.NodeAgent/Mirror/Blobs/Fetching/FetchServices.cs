using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>The services that every fetch uses.</summary>
internal sealed record FetchServices(
    AgentOptions Options,
    FetchPolicy Policy,
    PullTable Pulls,
    BlobSessions Sessions,
    IOverlayHost Overlay,
    IPeerLocator Locator,
    PeerOpener Opener,
    PeerHealth Health,
    SlowParents Slow,
    LinkTests LinkTests,
    MemoryBudget Memory,
    TransferStatistics Statistics,
    RelayCounters Counters,
    TimeProvider Time);
