using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>The complete blobs of this node.</summary>
internal interface ILocalContent
{
    /// <summary>Opens what a request names; null if it is not here, damaged, or not to be mirrored.</summary>
    ValueTask<LocalBlob?> OpenAsync(ContentRequest request, CancellationToken cancellationToken);
}
