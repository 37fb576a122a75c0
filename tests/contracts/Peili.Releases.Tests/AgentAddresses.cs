using System.Net;
using Peili.LocalCluster.Network;

namespace Peili.Releases.Tests;

/// <summary>Where an agent listens.</summary>
internal sealed record AgentAddresses
{
    public IPEndPoint Registry { get; } = FreePort.Find();

    public IPEndPoint Peer { get; } = FreePort.Find();

    public IPEndPoint Operations { get; } = FreePort.Find();

    public IPEndPoint Metrics { get; } = FreePort.Find();
}
