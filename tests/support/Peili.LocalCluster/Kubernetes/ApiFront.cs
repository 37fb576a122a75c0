using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Stands on loopback in front of a kube-apiserver, in plain HTTP; a test says which writes an <see cref="AdmissionWebhook"/> of it refuses.</summary>
public sealed class ApiFront : IAsyncDisposable
{
    private readonly WebApplication _host;
    private readonly HttpClient _client;
    private readonly ConcurrentDictionary<string, Func<ApiWrite, string?>> _refusals = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Task> _held = new(StringComparer.Ordinal);
    private readonly Uri _server;
    private volatile Func<string, string> _image = image => image;
    private AdmissionWebhook? _webhook;
    private int? _retryAfter;
    private int _requests;
    private volatile bool _isStarting;

    private ApiFront(ControlPlane server)
    {
        _server = server.Server;

        _client = server.CreateClient();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _host = builder.Build();
        _host.Run(AnswerAsync);
    }

    /// <summary>Where it listens.</summary>
    public Uri Address => new(_host.Urls.Single());

    /// <summary>The User-Agent of each client, with the number of its requests that were throttled.</summary>
    public ConcurrentDictionary<string, int> Throttled { get; } = new(StringComparer.Ordinal);

    /// <summary>A kubeconfig for it.</summary>
    public string KubeConfig =>
        $"""
        apiVersion: v1
        kind: Config
        current-context: front
        clusters:
        - name: front
          cluster:
            server: {Address.GetLeftPart(UriPartial.Authority)}
        users:
        - name: front
          user: {"{}"}
        contexts:
        - name: front
          context: {"{"}cluster: front, user: front, namespace: default{"}"}

        """;

    /// <summary>Starts one.</summary>
    /// <param name="server">The API server.</param>
    /// <param name="hasAdmission">False for no webhook, which slows every write down.</param>
    public static async Task<ApiFront> StartAsync(ControlPlane server, bool hasAdmission = true)
    {
        ArgumentNullException.ThrowIfNull(server);
        var front = new ApiFront(server);
        await front._host.StartAsync();
        front._webhook = hasAdmission
            ? await AdmissionWebhook.StartAsync(front._client, server.Server, front.WhyNot, image => front._image(image))
            : null;
        return front;
    }

    /// <summary>Refuses writes of service accounts, as whom the operator in tests acts, until the result is disposed.</summary>
    /// <param name="refusal">Returns why, or null.</param>
    public IDisposable Refuse(Func<ApiWrite, string?> refusal)
    {
        var name = $"{Guid.NewGuid():N}";
        _refusals[name] = refusal;
        return new End(() => _refusals.TryRemove(name, out _));
    }

    /// <summary>Responds to every third request of the operator and the plugin with 429, until the result is disposed.</summary>
    /// <param name="retryAfter">The value of Retry-After, in seconds.</param>
    public IDisposable Throttle(int retryAfter)
    {
        _retryAfter = retryAfter;
        return new End(() => _retryAfter = null);
    }

    /// <summary>Responds to every request with 403, like a server that has not loaded its roles, until the result is disposed.</summary>
    public IDisposable ForbidAsWhileStarting()
    {
        _isStarting = true;
        return new End(() => _isStarting = false);
    }

    /// <summary>Holds back what the server tells those who watch a kind, until the result is disposed.</summary>
    /// <param name="plural">The kind, as in <c>daemonsets</c>.</param>
    public IDisposable HoldWatches(string plural)
    {
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _held[plural] = end.Task;
        return new End(() =>
        {
            _held.TryRemove(plural, out _);
            end.SetResult();
        });
    }

    /// <summary>Gives pods that service accounts create other images, until the result is disposed.</summary>
    /// <param name="image">Returns the image for the one that a container was to have.</param>
    public IDisposable ReplaceImages(Func<string, string> image)
    {
        _image = image;
        return new End(() => _image = same => same);
    }

    public async ValueTask DisposeAsync()
    {
        await (_webhook?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _host.DisposeAsync();
        _client.Dispose();
    }

    private string? WhyNot(ApiWrite write) => _refusals.Values.Select(refusal => refusal(write)).FirstOrDefault(reason => reason is not null);

    private async Task AnswerAsync(HttpContext http)
    {
        if (_isStarting)
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            return;
        }

        var userAgent = http.Request.Headers.UserAgent.ToString();
        if (_retryAfter is { } seconds && userAgent.Split(' ', '/')[0] is "peili-operator" or "kubectl-peili"
            && Interlocked.Increment(ref _requests) % 3 == 0)
        {
            Throttled.AddOrUpdate(userAgent, 1, (_, count) => count + 1);
            http.Response.StatusCode = StatusCodes.Status429TooManyRequests;
            http.Response.Headers.RetryAfter = $"{seconds}";
            return;
        }

        http.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = null;
        using var reader = new StreamReader(http.Request.Body);
        var body = await reader.ReadToEndAsync(http.RequestAborted);
        using var request = new HttpRequestMessage(new HttpMethod(http.Request.Method), new Uri(_server, $"{http.Request.Path}{http.Request.QueryString}"));

        // With HTTP/1.1 each watch costs a TLS handshake, and each start of the operator opens a dozen.
        request.Version = HttpVersion.Version20;
        if (body.Length > 0)
        {
            request.Content = new StringContent(body, Encoding.UTF8);
            request.Content.Headers.ContentType = http.Request.ContentType is { } type ? MediaTypeHeaderValue.Parse(type) : null;
        }

        foreach (var (name, values) in http.Request.Headers.Where(header => header.Key is "Accept" or "User-Agent" || header.Key.StartsWith("Impersonate-", StringComparison.OrdinalIgnoreCase)))
        {
            request.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        }

        try
        {
            using var response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, http.RequestAborted);
            http.Response.StatusCode = (int)response.StatusCode;
            http.Response.ContentType = response.Content.Headers.ContentType?.ToString();
            await using var stream = await response.Content.ReadAsStreamAsync(http.RequestAborted);
            await http.Response.StartAsync(http.RequestAborted);
            await http.Response.Body.FlushAsync(http.RequestAborted); // Who watches waits for the headers.
            var buffer = new byte[64 * 1024];
            var watched = http.Request.Query.ContainsKey("watch") ? http.Request.Path.Value!.Split('/')[^1] : "";
            for (int read; (read = await stream.ReadAsync(buffer, http.RequestAborted)) > 0;)
            {
                await _held.GetValueOrDefault(watched, Task.CompletedTask).WaitAsync(http.RequestAborted);
                await http.Response.Body.WriteAsync(buffer.AsMemory(0, read), http.RequestAborted);
                await http.Response.Body.FlushAsync(http.RequestAborted);
            }
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or OperationCanceledException)
        {
            // One of the two ends went away: so does the other.
            http.Abort();
        }
    }

    private sealed class End(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
