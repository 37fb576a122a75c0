using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Requests to the nodes that may hold content. Both throw <see cref="IOException"/> if the node does not respond.</summary>
internal interface ISourceClient
{
    /// <summary>Returns the node's version of a tag or a digest; null if the node does not serve it.</summary>
    Task<TagVersion?> DescribeAsync(Source source, ContentRequest request, CancellationToken cancellationToken);

    /// <summary>Returns a blob; null if the node does not serve it.</summary>
    /// <exception cref="InvalidDataException">The blob has more than <paramref name="maxLength"/> bytes.</exception>
    Task<byte[]?> ReadAsync(Source source, ContentRequest request, int maxLength, CancellationToken cancellationToken);
}
