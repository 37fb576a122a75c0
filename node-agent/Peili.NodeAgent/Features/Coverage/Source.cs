using System.Net;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>A node that may hold a tag or a blob.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Zone">Its zone.</param>
/// <param name="Address">Its peer endpoint; null for this node.</param>
internal sealed record Source(string Node, string Zone, IPEndPoint? Address);
