using System.Diagnostics.CodeAnalysis;
using System.Net;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.PullApi.Lists;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// The pull API of the OCI distribution specification: it parses a request, writes its error and counts it. <see cref="RegistryEndpoint"/>
/// answers this node's clients, and <see cref="PeerEndpoint"/> answers other agents.
/// </summary>
internal abstract partial class PullEndpoint(
    Listener listener, RegistryPolicy policy, ListEndpoint lists, RequestCounters requests, TimeProvider time, ILogger logger)
{
    /// <summary>Answers one request.</summary>
    public async Task HandleAsync(HttpContext http)
    {
        http.Response.Headers["Docker-Distribution-Api-Version"] = "registry/2.0";
        MirrorRequest? request = null;
        var error = CheckMethod(http) ?? await AuthorizeAsync(http) ?? Read(http, out request);
        if (error is null && request is null)
        {
            error = await AnswerOtherAsync(http);
            if (error is null)
            {
                return;
            }
        }

        var outcome = RequestOutcome.Failure;
        var isChallenge = false;
        try
        {
            var answer = error is null ? await AnswerAsync(request!) : new Answer(RequestOutcome.Refused, error);
            outcome = answer.Outcome;
            isChallenge = answer.IsChallenge;
            if (answer.Error is not null)
            {
                Log(http.Request, answer.Error);
                if (request is not null)
                {
                    AddErrorHeaders(request);
                }

                if (request is null || !TryReplaceError(request, answer))
                {
                    await RegistryResponses.WriteErrorAsync(http, answer.Error);
                }
            }
        }
        catch (Exception) when (http.RequestAborted.IsCancellationRequested)
        {
            outcome = RequestOutcome.Abandoned;
            throw;
        }
        finally
        {
            if (!isChallenge)
            {
                requests.Count(listener, request?.Kind ?? RequestKind.Other, outcome);
            }
        }
    }

    /// <summary>Answers a well-formed request for content that the policy allows.</summary>
    protected abstract Task<Answer> AnswerAsync(MirrorRequest request);

    /// <summary>Returns the refusal of a client that may not use this listener; null if it may.</summary>
    protected virtual ValueTask<RegistryError?> AuthorizeAsync(HttpContext http) => default;

    /// <summary>Returns the content that a path names.</summary>
    /// <param name="request">The request.</param>
    /// <param name="path">The path.</param>
    /// <param name="registry">The valid name of a registry from the query; null if the query has none.</param>
    protected virtual ContentRequest Name(HttpRequest request, RegistryPath path, string? registry) => new(path, registry);

    protected bool IsMirrored(ContentRequest content) => policy.Check(content) is null;

    /// <summary>Called before the error for a well-formed request is written.</summary>
    protected virtual void AddErrorHeaders(MirrorRequest request)
    {
    }

    /// <summary>Sets another response in place of an answer's error. Returns false to have the error written.</summary>
    protected virtual bool TryReplaceError(MirrorRequest request, Answer answer) => false;

    private static RegistryError? CheckMethod(HttpContext http)
    {
        if (HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method))
        {
            return null;
        }

        http.Response.Headers.Allow = "GET, HEAD";
        return RegistryError.Unsupported(http.Request.Method);
    }

    /// <summary>What a request is for; null for the API's base and for lists.</summary>
    private RegistryError? Read(HttpContext http, out MirrorRequest? request)
    {
        request = null;
        var path = http.Request.Path.Value ?? string.Empty;
        if (path is "/v2/" or "/v2" || ListRequest.TryParse(path, out _, out _, out _))
        {
            return null;
        }

        if (!RegistryPath.TryParse(path, out var parsed, out var error) || !TryName(http, parsed, out var content, out error))
        {
            return error;
        }

        var isNamed = content.Path.Repository != parsed.Repository;
        var range = ByteRange.Parse(http.Request.Headers.Range);
        request = new MirrorRequest(http, listener, content, range, time.GetTimestamp()) { IsNamed = isNamed };
        var isTagWithoutRegistry = content is { Digest: null, Registry: null };
        return policy.Check(content) ?? (isTagWithoutRegistry ? RegistryError.NamespaceMissing() : null);
    }

    private bool TryName(
        HttpContext http, RegistryPath path, [NotNullWhen(true)] out ContentRequest? content, [NotNullWhen(false)] out RegistryError? error)
    {
        var registry = (string?)http.Request.Query["ns"];
        if (!string.IsNullOrEmpty(registry) && !RegistryName.IsValid(registry))
        {
            content = null;
            error = RegistryError.NamespaceInvalid(registry);
            return false;
        }

        content = Name(http.Request, path, string.IsNullOrEmpty(registry) ? null : registry);
        error = null;
        return true;
    }

    /// <summary>Answers what names no content: the API's base, and lists.</summary>
    private async Task<RegistryError?> AnswerOtherAsync(HttpContext http)
    {
        if (ListRequest.TryParse(http.Request.Path.Value ?? string.Empty, out var path, out var isTags, out var error))
        {
            return path is null || !TryName(http, path, out var content, out error) ? error
                : policy.Check(content) ?? await lists.AnswerAsync(http, listener, new ListRequest(content, isTags));
        }

        // nerdctl accepts a password as soon as any host of hosts.toml answers 200.
        if (listener == Listener.Registry && RegistryAccess.IsLoginToRegistry(http.Request))
        {
            return RegistryError.NotFound("this mirror checks no passwords: log in to the registry");
        }

        await AnswerBaseAsync(http);
        return null;
    }

    private static async Task AnswerBaseAsync(HttpContext http)
    {
        http.Response.ContentType = "application/json";
        http.Response.ContentLength = 2;
        await http.Response.Body.WriteAsync("{}"u8.ToArray(), http.RequestAborted);
    }

    /// <summary>"Not here" is everyday business; a request that no client should send is not.</summary>
    private void Log(HttpRequest request, RegistryError error)
    {
        if (error.Status == HttpStatusCode.NotFound)
        {
            LogMiss(listener, request.Method, request.Path.Value, error.Message);
        }
        else
        {
            LogRefused(listener, request.Method, RegistryError.Quote(request.Path.Value), (int)error.Status, error.Message);
        }
    }

    [LoggerMessage(EventId = 200, Level = LogLevel.Debug, Message = "{Listener} {Method} {Path} not found: {Reason}")]
    private partial void LogMiss(Listener listener, string method, string? path, string reason);

    [LoggerMessage(EventId = 201, Level = LogLevel.Warning, Message = "{Listener} {Method} {Path} answered {Status}: {Reason}")]
    private partial void LogRefused(Listener listener, string method, string path, int status, string reason);
}
