using System.Diagnostics.CodeAnalysis;
using System.Net;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Grants;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Pulls;
using Peili.NodeAgent.Registry.Lists;
using Peili.NodeAgent.Resolving;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Transfers;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>The pull API of the OCI distribution specification, for containerd on the registry listener and for agents on the peer listener.</summary>
internal sealed partial class RegistryEndpoint(
    RegistryPolicy policy,
    RegistryAccess access,
    KnownRegistries known,
    NameResolution names,
    NamedPulls named,
    OldAgentGuard oldAgents,
    TagSelection tags,
    LocalTags localTags,
    ListEndpoint lists,
    LocalContent local,
    BlobSender sender,
    BlobRelay relay,
    RelayServer relayServer,
    RefusalCheck refusals,
    PullRetries retries,
    PulledManifests pulled,
    KeptLayers kept,
    BlobSessions sessions,
    PullTable pulls,
    TransferStatistics statistics,
    RequestCounters requests,
    ProbeLog probes,
    TimeProvider time,
    ILogger<RegistryEndpoint> logger)
{
    /// <summary>Answers one request.</summary>
    public async Task HandleAsync(HttpContext http, Listener listener)
    {
        http.Response.Headers["Docker-Distribution-Api-Version"] = "registry/2.0";
        var error = Read(http, listener, out var request);
        if (error is null && request is null)
        {
            error = await AnswerOtherAsync(http, listener);
            if (error is null)
            {
                return;
            }
        }

        var outcome = RequestOutcome.Failure;
        try
        {
            (outcome, error) = error is null ? await AnswerAsync(request!) : new Answer(RequestOutcome.Refused, error);
            if (error is not null)
            {
                Log(listener, http.Request, error);
                if (error.Status == HttpStatusCode.NotFound && request is not null && names.WouldHideError(request))
                {
                    // containerd already has the registry's own error, and reports it unless another host answers. Abort resets the connection:
                    // containerd 2.4 would repeat a request whose connection is closed normally.
                    http.Abort();
                    return;
                }

                await RegistryResponses.WriteErrorAsync(http, error);
            }
        }
        catch (Exception) when (http.RequestAborted.IsCancellationRequested)
        {
            outcome = RequestOutcome.Abandoned;
            throw;
        }
        finally
        {
            // containerd repeats a challenged request, and that one counts.
            if (request is null || !CredentialChallenge.IsSet(http))
            {
                requests.Count(listener, request?.Kind ?? RequestKind.Other, outcome);
            }
        }
    }

    /// <summary>What a request is for; null for the API's base and for lists.</summary>
    private RegistryError? Read(HttpContext http, Listener listener, out MirrorRequest? request)
    {
        request = null;
        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
        {
            http.Response.Headers.Allow = "GET, HEAD";
            return RegistryError.Unsupported(http.Request.Method);
        }

        var path = http.Request.Path.Value ?? string.Empty;
        if (listener == Listener.Registry)
        {
            var isAllowed = access.Allows(http.Request);
            probes.See(path, isAllowed);
            if (!isAllowed)
            {
                if (RegistryAccess.MayAskForPassword(http.Request))
                {
                    http.Response.Headers.WWWAuthenticate = "Basic realm=\"peili-agent\"";
                    return RegistryError.Unauthorized();
                }

                return RegistryError.NotFound("this mirror serves only the containerd of this node (--registry-auth)");
            }
        }

        if (path is "/v2/" or "/v2" || ListRequest.TryParse(path, out _, out _, out _))
        {
            return null;
        }

        if (!RegistryPath.TryParse(path, out var parsed, out var error) || !TryName(http, listener, parsed, out var content, out error))
        {
            return error;
        }

        var isNamed = listener == Listener.Registry && content.Path.Repository != parsed.Repository;
        request = new MirrorRequest(http, listener, content, ByteRange.Parse(http.Request.Headers.Range), time.GetTimestamp()) { IsNamed = isNamed };
        return policy.Check(content);
    }

    /// <summary>Finds the registry of a request: containerd and agents name it in the query, other clients in the path.</summary>
    private bool TryName(HttpContext http, Listener listener, RegistryPath path, [NotNullWhen(true)] out ContentRequest? content, [NotNullWhen(false)] out RegistryError? error)
    {
        (content, error) = (null, null);
        var registry = (string?)http.Request.Query["ns"];
        if (string.IsNullOrEmpty(registry))
        {
            content = listener == Listener.Registry && NamedRegistry.TrySplit(path.Repository, out var host, out var repository)
                ? new ContentRequest(path with { Repository = repository }, host)
                : new ContentRequest(path, null);
            return true;
        }

        if (!RegistryName.IsValid(registry))
        {
            error = RegistryError.NamespaceInvalid(registry);
            return false;
        }

        if (listener == Listener.Registry && access.Secret is not null)
        {
            known.Add(registry);
        }

        content = new ContentRequest(path, registry);
        return true;
    }

    /// <summary>Answers what names no content: the API's base, and lists.</summary>
    private async Task<RegistryError?> AnswerOtherAsync(HttpContext http, Listener listener)
    {
        if (ListRequest.TryParse(http.Request.Path.Value ?? string.Empty, out var path, out var isTags, out var error))
        {
            return path is null || !TryName(http, listener, path, out var content, out error) ? error
                : policy.Check(content) ?? await lists.AnswerAsync(http, listener, new ListRequest(content, isTags));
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

    private async Task<Answer> AnswerAsync(MirrorRequest request)
    {
        request = names.Read(request);
        if (request.Content is { Digest: null, Registry: null })
        {
            return new Answer(RequestOutcome.Refused, RegistryError.NamespaceMissing());
        }

        if (named.RefusePod(request) is { } misnamed)
        {
            return misnamed;
        }

        if (request.IsNamed)
        {
            (request, var refusal) = await named.ResolveAsync(request);
            if (refusal is { } refused)
            {
                return refused;
            }
        }

        if (request is { Listener: Listener.Peer, Content.Digest: { } digest })
        {
            kept.Touch(digest);
            sessions.OnPeerRequest(digest);
            RelayHeaders.WriteZoneDelay(request.Response, pulls.OtherZones.Delay);
            if (RelayQuestion.Read(request.Http.Request.Headers) is { } question)
            {
                return await relayServer.AnswerAsync(request, digest, question);
            }
        }

        var left = await names.LeaveAsync(request);
        if (CredentialChallenge.IsSet(request.Http))
        {
            return new Answer(RequestOutcome.Refused);
        }

        if (request is { Listener: Listener.Registry, Content.Path.Kind: ContentKind.Manifest }
            and ({ IsHead: true } or { Content.Digest: null }))
        {
            retries.OnResolution(request.Content);
        }

        if (request.Listener == Listener.Registry)
        {
            await refusals.WaitForRefusedAsync(request);
        }

        if (request is { Listener: Listener.Registry, IsHead: false, IsNamed: false })
        {
            await pulled.OnRequestAsync(request.Content);
        }

        if (left is not null)
        {
            return left.Value;
        }

        using var found = await local.OpenAsync(request.Content, request.Http.RequestAborted);
        if (names.IsTagInOutage(request)
            && await tags.SelectAsync(request.Content, found?.Digest, request.Http.RequestAborted) is { } selected
            && selected != found?.Digest)
        {
            request = request with { Content = request.Content.At(selected) };
            using var other = await local.OpenAsync(request.Content, request.Http.RequestAborted);
            return await SendAsync(request, other);
        }

        return await SendAsync(request, found);
    }

    /// <summary>Sends this node's copy, or else another node's.</summary>
    private async Task<Answer> SendAsync(MirrorRequest request, LocalBlob? found)
    {
        if (found is not null)
        {
            var isPeersManifest = request is { Listener: Listener.Peer, Content.Path.Kind: ContentKind.Manifest };
            var refusal = isPeersManifest ? await DescribeAsync(request, found) : null;
            return refusal ?? Answer.Of(await sender.SendAsync(request, found));
        }

        if (request.Listener == Listener.Peer)
        {
            return Answer.Missing(request.Content.Path, "this node does not hold it");
        }

        var outcome = await relay.SendAsync(request);
        if (outcome != TransferOutcome.NotFound)
        {
            return Answer.Of(outcome);
        }

        statistics.CountMiss(request);
        return Answer.Missing(request.Content.Path, "no node of this cluster holds it");
    }

    /// <summary>Sets the headers that tell a peer about a manifest's name. Returns the refusal if that peer may not have it.</summary>
    private async Task<Answer?> DescribeAsync(MirrorRequest request, LocalBlob found)
    {
        var hasName = request.Content.Digest is null || await local.HasNameAsync(request.Content, found.Digest, request.Http.RequestAborted);
        if (oldAgents.Check(request, hasName) is { } refusal)
        {
            return refusal;
        }

        request.Response.Headers[NameHeaders.HasName] = hasName ? "true" : "false";
        if ((string?)request.Http.Request.Headers[TagVersion.RequestHeader] is { } architecture)
        {
            var version = await localTags.DescribeAsync(
                request.Content.QualifiedName, found.Digest, architecture, request.Http.RequestAborted);
            request.Response.Headers[TagVersion.ResponseHeader] = version.HeaderValue;
        }

        return null;
    }

    /// <summary>"Not here" is everyday business; a request that no client should send is not.</summary>
    private void Log(Listener listener, HttpRequest request, RegistryError error)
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
