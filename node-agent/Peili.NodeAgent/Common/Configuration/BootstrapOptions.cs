using System.Net;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>The listener for new nodes, which have no agent and no credentials yet.</summary>
/// <param name="Address">Its address.</param>
/// <param name="Images">The only images that it serves, each with registry and digest.</param>
/// <param name="Rate">Its maximum rate in bytes per second, for all clients together.</param>
internal sealed record BootstrapOptions(IPEndPoint Address, IReadOnlyList<ContentRequest> Images, long Rate);
