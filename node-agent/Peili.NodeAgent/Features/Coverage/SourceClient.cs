using System.Collections.Concurrent;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.PullApi;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Sends the requests of a pull. A node that fails once is not asked again.</summary>
internal sealed class SourceClient(PeerClient client, LocalContent local, LocalTags tags, string architecture, TimeProvider time)
    : ISourceClient
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, string> _failures = new(StringComparer.Ordinal);

    public async Task<TagVersion?> DescribeAsync(Source source, ContentRequest request, CancellationToken cancellationToken)
    {
        if (source.Address is not null)
        {
            return await SendAsync(HttpMethod.Head, source, request, ReadVersion, cancellationToken);
        }

        if (request.Path.Kind == ContentKind.Manifest)
        {
            return await tags.FindAsync(request, architecture, cancellationToken);
        }

        using var blob = await local.OpenAsync(request, cancellationToken);
        return blob is null ? null : TagVersion.Parse(blob.Digest, header: null);

        Task<TagVersion> ReadVersion(PeerAnswer answer, CancellationToken _) =>
            Task.FromResult(TagVersion.Parse((request.Digest ?? answer.Digest)!.Value, answer.TagVersion));
    }

    public async Task<byte[]?> ReadAsync(Source source, ContentRequest request, int maxLength, CancellationToken cancellationToken)
    {
        if (source.Address is not null)
        {
            return await SendAsync(HttpMethod.Get, source, request, ReadBodyAsync, cancellationToken);
        }

        using var blob = await local.OpenAsync(request, cancellationToken);
        if (blob is null)
        {
            return null;
        }

        var bytes = Allocate(blob.File.Length);
        return await RandomAccess.ReadAsync(blob.File.Handle, bytes, 0, cancellationToken) == bytes.Length ? bytes : null;

        async Task<byte[]> ReadBodyAsync(PeerAnswer answer, CancellationToken token)
        {
            var body = Allocate(answer.TotalLength);
            await (await answer.OpenBodyAsync(token)).ReadExactlyAsync(body, token);
            return body;
        }

        byte[] Allocate(long length) =>
            length <= maxLength ? new byte[length] : throw new InvalidDataException($"{request.Digest} has more than {maxLength} bytes");
    }

    private async Task<T?> SendAsync<T>(
        HttpMethod method, Source source, ContentRequest request, Func<PeerAnswer, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
        where T : class
    {
        if (_failures.TryGetValue(source.Node, out var earlier))
        {
            throw new IOException(earlier);
        }

        using var bound = new CancellationTokenSource(s_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellationToken);
        try
        {
            using var answer = await client.SendAsync(
                method, new Peer(source.Node, source.Address!), request, range: null, either.Token,
                architecture: request.Path.Kind == ContentKind.Manifest ? architecture : null);
            cancellationToken.ThrowIfCancellationRequested();
            return answer.Outcome switch
            {
                PeerOutcome.Found => await read(answer, either.Token),
                PeerOutcome.Absent => null,
                var outcome => throw new IOException(answer.Reason ?? outcome.ToString()),
            };
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            throw new IOException(_failures[source.Node] = exception.Message, exception);
        }
    }
}
