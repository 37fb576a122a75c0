using System.Net;

namespace Peili.AgentApi;

/// <summary>The agent that a call is for. An address alone can be another node's, after DHCP or behind NAT.</summary>
/// <param name="Node">The name of its node.</param>
/// <param name="Address">Its peer endpoint.</param>
public sealed record AgentEndpoint(string Node, IPEndPoint Address);
