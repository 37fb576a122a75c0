using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>The result of <see cref="NameResolution"/> for one request.</summary>
/// <param name="Request">The request for the content that is meant.</param>
/// <param name="Answer">The answer that ends the request; null if the nodes serve it.</param>
internal sealed record NameDecision(MirrorRequest Request, Answer? Answer = null);
