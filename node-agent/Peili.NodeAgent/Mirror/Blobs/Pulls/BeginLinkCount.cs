using System.Net;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>Returns a count of all bytes that the node's link receives from now on.</summary>
/// <param name="address">The address at which peers reach this node.</param>
internal delegate Func<long> BeginLinkCount(IPAddress address);
