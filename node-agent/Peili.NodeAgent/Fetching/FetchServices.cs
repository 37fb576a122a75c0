using Peili.NodeAgent.Common;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Membership;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Pulls;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.Fetching;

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
    MemoryBudget Memory,
    TransferStatistics Statistics,
    RelayCounters Counters,
    TimeProvider Time);
