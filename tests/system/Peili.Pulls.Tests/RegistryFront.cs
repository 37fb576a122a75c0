using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>
/// Another way to the cluster's registry, on a port of its own: it wants credentials, as Docker Hub does of a private repository, or answers whatever a test says, or nothing.
/// It takes requests as a proxy gets them too.
/// </summary>
public sealed class RegistryFront : IAsyncDisposable
{
    /// <summary>The one user that private repositories are for, and the secret.</summary>
    public const string User = "somebody";

    /// <inheritdoc cref="User"/>
    public const string Secret = "open sesame";

    private const string Registry = "http://127.0.0.1:5001";

    private readonly ConcurrentQueue<FrontRequest> _requests = [];
    private readonly HttpClient _registry;
    private readonly string _host;
    private string _scheme = "http";
    private WebApplication? _server;
    private volatile int _status;

    private RegistryFront(Cluster cluster, int port)
    {
        _registry = cluster.Upstream.Machine.CreateHttpClient();
        _host = $"{cluster.Upstream.Machine.Name}:{port}";
    }

    /// <summary>host:port, as references begin. It speaks plain HTTP unless it was given a certificate.</summary>
    public string Host => _host;

    /// <summary>Whether it wants credentials.</summary>
    public bool IsPrivate { get; set; }

    /// <summary>Whether it takes connections and requests, and says nothing.</summary>
    public bool IsSilent { get; set; }

    /// <summary>What was asked for, oldest first.</summary>
    public IReadOnlyList<FrontRequest> Requests => [.. _requests];

    /// <summary>Starts it on the upstream's machine, by TLS where it is given a certificate.</summary>
    public static async Task<RegistryFront> StartAsync(Cluster cluster, int port, CancellationToken cancellationToken, X509Certificate2? certificate = null)
    {
        var front = new RegistryFront(cluster, port) { _scheme = certificate is null ? "http" : "https" };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var socket = cluster.Upstream.Machine.Listen(new IPEndPoint(cluster.Upstream.Machine.Address, port));
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.ListenHandle((ulong)socket.Handle, listener =>
        {
            if (certificate is not null)
            {
                listener.UseHttps(certificate);
            }
        }));
        builder.Services.AddSingleton(socket);
        front._server = builder.Build();
        front._server.Run(front.AnswerAsync);
        await front._server.StartAsync(cancellationToken);
        return front;
    }

    public static NetworkCredential Login => new(User, Secret);

    /// <summary>Answers everything with a status; 0 to answer as the registry does.</summary>
    public void AnswerWith(int status) => _status = status;

    /// <summary>Forgets requests, and works.</summary>
    public void Reset()
    {
        _requests.Clear();
        _status = 0;
        IsPrivate = false;
        IsSilent = false;
    }

    /// <summary>The reference by which an image of the registry is pulled through here.</summary>
    public PushedImage At(PushedImage image) => image with { Registry = _host };

    public async ValueTask DisposeAsync()
    {
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        _registry.Dispose();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (IsSilent)
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        var (request, response) = (context.Request, context.Response);
        var authorization = request.Headers.Authorization.ToString();
        if (request.Path == "/token")
        {
            await AnswerTokenAsync(context, authorization);
            return;
        }

        if (_status is not 0 and var status)
        {
            response.StatusCode = status;
        }
        else if (IsPrivate && authorization != $"Bearer {User}")
        {
            response.StatusCode = StatusCodes.Status401Unauthorized;
            var error = authorization.Length > 0 ? ",error=\"insufficient_scope\"" : string.Empty;
            response.Headers.WWWAuthenticate = $"Bearer realm=\"{_scheme}://{_host}/token\",service=\"{_host}\",scope=\"repository:test:pull\"{error}";
        }
        else
        {
            await ForwardAsync(context);
        }

        var client = context.Connection.RemoteIpAddress!.MapToIPv4();
        _requests.Enqueue(new FrontRequest(client, request.Method, request.Path, response.StatusCode)
        {
            HasAgentSecret = request.Headers.ContainsKey("X-Peili-Node"),
            IsProbe = request.Headers.Referer.Count > 0,
        });
    }

    /// <summary>A token for everybody, which opens private repositories only to who has the secret.</summary>
    private static async Task AnswerTokenAsync(HttpContext context, string authorization)
    {
        if (!HttpMethods.IsGet(context.Request.Method))
        {
            // containerd then asks again by GET.
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var isKnown = authorization == $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Secret}"))}";
        if (!isKnown && authorization.Length > 0)
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }

        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync($$"""{"token":"{{(isKnown ? User : "anybody")}}"}""", context.RequestAborted);
    }

    private async Task ForwardAsync(HttpContext context)
    {
        using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), new Uri($"{Registry}{context.Request.Path}"));
        foreach (var name in new[] { "Accept", "Range" }.Where(context.Request.Headers.ContainsKey))
        {
            request.Headers.TryAddWithoutValidation(name, context.Request.Headers[name].ToArray());
        }

        using var answer = await _registry.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, context.RequestAborted);
        context.Response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.Concat(answer.Content.Headers).Where(header => header.Key is not ("Transfer-Encoding" or "Connection")))
        {
            context.Response.Headers[name] = values.ToArray();
        }

        if (!HttpMethods.IsHead(context.Request.Method))
        {
            await answer.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
        }
    }
}
