using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>An index, manifest, configuration or layer of an image that new nodes may pull.</summary>
/// <param name="Content">Its registry, repository, kind and digest.</param>
/// <param name="ContentType">The Content-Type of its response.</param>
/// <param name="Length">Its length in bytes, from a verified manifest.</param>
internal sealed record BootstrapPart(ContentRequest Content, string ContentType, long Length);
