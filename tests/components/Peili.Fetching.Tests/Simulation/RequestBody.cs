using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>The body of one request. It consists of zeros, which arrive while the handler runs.</summary>
internal sealed class RequestBody : IRequestBodyPipeFeature, IHttpMaxRequestBodySizeFeature
{
    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 0, resumeWriterThreshold: 0));

    public PipeReader Reader => _pipe.Reader;

    public bool IsReadOnly => false;

    public long? MaxRequestBodySize { get; set; }

    /// <summary>Gives a request its body, and begins to send it.</summary>
    public static void Attach(HttpContext http, long length, Route route, Action<Task> watch)
    {
        var body = new RequestBody();
        http.Request.ContentLength = length;
        http.Features.Set<IRequestBodyPipeFeature>(body);
        http.Features.Set<IHttpMaxRequestBodySizeFeature>(body);
        watch(body.SendAsync(length, route, http.RequestAborted));
    }

    private async Task SendAsync(long length, Route route, CancellationToken closed)
    {
        try
        {
            for (var left = length; left > 0;)
            {
                var block = new byte[Math.Min(left, route.BlockSize)];
                await route.CarryAsync(block.Length, closed);
                await _pipe.Writer.WriteAsync(block, closed);
                left -= block.Length;
            }

            await _pipe.Writer.CompleteAsync();
        }
        catch (OperationCanceledException)
        {
            await _pipe.Writer.CompleteAsync(new IOException("Unexpected end of request content."));
        }
    }
}
