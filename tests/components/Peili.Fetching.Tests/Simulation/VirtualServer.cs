using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Peili.NodeAgent.Common;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>Takes Kestrel's place: it hands a client's request to a handler, and the response back over a route.</summary>
/// <param name="handle">The handler.</param>
/// <param name="watch">Gets each run of the handler, so that its exception fails the test.</param>
internal sealed class VirtualServer(Func<HttpContext, Task> handle, Action<Task> watch)
{
    private readonly HashSet<Connection> _open = [];
    private bool _isStopped;

    /// <summary>Resets all connections, and refuses new ones.</summary>
    public void Stop()
    {
        _isStopped = true;
        _open.ToList().ForEach(connection => connection.Reset());
    }

    /// <summary>Returns the response as soon as its headers have arrived.</summary>
    /// <param name="request">The request.</param>
    /// <param name="route">The way of the response.</param>
    /// <param name="cancellationToken">Closes the connection.</param>
    /// <param name="upload">The way of the request's body; null if the client sends none.</param>
    /// <exception cref="HttpRequestException">The server is stopped.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, Route route, CancellationToken cancellationToken, Route? upload = null)
    {
        await route.CrossAsync(cancellationToken);
        if (_isStopped)
        {
            throw new HttpRequestException("Connection refused");
        }

        var connection = new Connection(route);
        var http = CreateContext(request, connection);
        if (upload is not null && request.Content?.Headers.ContentLength is { } length)
        {
            RequestBody.Attach(http, length, upload, watch);
        }

        watch(ServeAsync(http, connection));
        try
        {
            await connection.Started.WaitAsync(cancellationToken);
            connection.ExpectedLength = request.Method == HttpMethod.Head ? 0 : http.Response.ContentLength ?? 0;
            await route.CrossAsync(cancellationToken);
            return CreateResponse(http.Response, connection);
        }
        catch (OperationCanceledException)
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    private static DefaultHttpContext CreateContext(HttpRequestMessage request, Connection connection)
    {
        var http = new DefaultHttpContext { RequestAborted = connection.Closed };
        var response = new ResponseFeature(connection);
        http.Features.Set<IHttpResponseFeature>(response);
        http.Features.Set<IHttpResponseBodyFeature>(response);
        http.Request.Method = request.Method.Method;
        http.Request.Path = request.RequestUri!.AbsolutePath;
        foreach (var header in request.Headers.NonValidated)
        {
            http.Request.Headers[header.Key] = header.Value.ToString();
        }

        return http;
    }

    private static HttpResponseMessage CreateResponse(HttpResponse sent, Connection connection)
    {
        var response = new HttpResponseMessage((HttpStatusCode)sent.StatusCode) { Content = new StreamContent(connection) };
        foreach (var header in sent.Headers)
        {
            if (!response.Headers.TryAddWithoutValidation(header.Key, header.Value.ToString()))
            {
                response.Content.Headers.TryAddWithoutValidation(header.Key, header.Value.ToString());
            }
        }

        return response;
    }

    private async Task ServeAsync(HttpContext http, Connection connection)
    {
        _open.Add(connection);
        try
        {
            await handle(http);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has left.
        }
        finally
        {
            _open.Remove(connection);
            connection.End();
            await http.Response.CompleteAsync();
        }
    }

    private sealed class ResponseFeature(Connection connection) : HttpResponseFeature, IHttpResponseBodyFeature
    {
        public override bool HasStarted => connection.Started.IsCompleted;

        public Stream Stream => connection;

        public PipeWriter Writer { get; } = PipeWriter.Create(connection, new(minimumBufferSize: TransferLimits.Block, leaveOpen: true));

        public Task StartAsync(CancellationToken cancellationToken = default) => connection.FlushAsync(cancellationToken);

        /// <summary>Discards what the handler has not flushed, as a closed connection does.</summary>
        public Task CompleteAsync() => Writer.CompleteAsync(new IOException("The response has ended.")).AsTask();

        public void DisableBuffering() => throw new NotSupportedException();

        public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
