using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests.Outages.Registries;

/// <summary>
/// The pull API of the OCI distribution specification with Docker's token authentication, on up to four hosts: the registry, the target
/// of its redirects, the token server and the CDN. It injects the faults of HTTP.
/// </summary>
public sealed partial class FakeRegistry
{
    /// <summary>Repositories with this prefix need <see cref="Owner"/>.</summary>
    public const string PrivatePrefix = "private/";

    public const string Tag = "v1";

    internal const string Domain = "corp.test";
    internal const string ForeignDomain = "login.test";

    private const string PagePath = "/blocked.html";

    private readonly ConcurrentDictionary<string, Repository> _repositories = [];
    private readonly ConcurrentQueue<SeenRequest> _requests = [];
    private readonly string _backend;
    private readonly string _tokens;
    private readonly string _cdn;
    private volatile Fault? _fault;
    private int _failedLogins;

    internal FakeRegistry(string id, Behavior behavior)
    {
        var isHidden = behavior.Route == Route.ContainerdProxy;
        var domain = isHidden ? "hidden.test" : Domain;
        (Id, Behavior, Name, _cdn) = (id, behavior, $"{id}.{domain}", $"{id}-cdn.{domain}");
        _backend = behavior.Redirects ? $"{id}-backend.{domain}" : Name;
        _tokens = behavior.Authentication switch
        {
            Authentication.SiblingTokens => $"{id}-auth.{domain}",
            Authentication.ForeignTokens => $"{id}-auth.{(isHidden ? "hidden-login.test" : ForeignDomain)}",
            _ => _backend,
        };
    }

    public static NetworkCredential Owner { get; } = new("owner", "open sesame");

    /// <summary>A valid account without access to private repositories.</summary>
    public static NetworkCredential Stranger { get; } = new("stranger", "another password");

    /// <summary>The prefix of all its host names.</summary>
    public string Id { get; }

    /// <summary>The host that references name.</summary>
    public string Name { get; }

    public string Url => UrlOf(Name);

    public Behavior Behavior { get; }

    /// <summary>The current fault, or null.</summary>
    public Fault? Fault
    {
        get => _fault;
        set => _fault = value;
    }

    /// <summary>An additional delay of answers about manifests.</summary>
    public TimeSpan ManifestDelay { get; set; }

    /// <summary>Answers about manifests wait until this task is complete.</summary>
    public Task ManifestGate { get; set; } = Task.CompletedTask;

    /// <summary>An additional delay of every answer, as behind a dead name server.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>True if the password of <see cref="Owner"/> is no longer valid.</summary>
    public bool IsOwnerRevoked { get; set; }

    /// <summary>True to refuse the GET of each manifest, as a policy on downloads does. HEAD works.</summary>
    public bool RefusesDownloads { get; set; }

    /// <summary>A manifest that gets 412, as a vulnerable one does at Harbor.</summary>
    public string? VulnerableManifest { get; set; }

    /// <summary>The number of requests with a wrong password.</summary>
    public int FailedLogins => Volatile.Read(ref _failedLogins);

    /// <summary>True if clients without credentials have used up their pulls, as at Docker Hub.</summary>
    public bool LimitsAnonymousClients { get; set; }

    /// <summary>True if every unknown tag and digest of a repository yields its image.</summary>
    public bool AnswersEveryReference { get; set; }

    /// <summary>The requests so far, oldest first.</summary>
    public IReadOnlyList<SeenRequest> Requests => [.. _requests];

    internal IEnumerable<string> Hosts => [Name, _backend, _tokens, _cdn];

    private bool HasTokens => Behavior.Authentication >= Authentication.OwnTokens;

    [GeneratedRegex("^/v2/(?<repository>.+)/(?<kind>manifests|blobs)/(?<reference>[^/]+)$", RegexOptions.None, 60_000)]
    private static partial Regex ContentPath { get; }

    /// <summary>Adds an image and moves <see cref="Tag"/> to it.</summary>
    public PushedImage Push(string repository, BuiltImage image)
    {
        var stored = _repositories.GetOrAdd(repository, _ => new Repository());
        foreach (var blob in image.AllBlobs())
        {
            stored.Content[blob.Digest] = (blob, image.PathOf(blob));
        }

        stored.Content[Tag] = stored.Content[image.Root.Digest];
        return new PushedImage(image, Name, repository, Tag);
    }

    /// <summary>Deletes the images of a repository.</summary>
    public void Delete(string repository) => _repositories[repository].Content.Clear();

    /// <summary>Makes a repository need <see cref="Owner"/>, whatever its name.</summary>
    public void MakePrivate(string repository) => _repositories[repository].IsPrivate = true;

    /// <summary>Denies a repository to everybody with 403, as a policy does.</summary>
    public void Block(string repository) => _repositories[repository].IsBlocked = true;

    internal static async Task HangAsync(CancellationToken closed) =>
        await Task.Delay(Timeout.Infinite, closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Returns the current fault if it affects the whole host.</summary>
    internal Fault? FaultOf(string host) => Fault is { } fault && host == fault.Step switch
    {
        Step.Registry => Name,
        Step.Redirect => _backend,
        Step.Token when _tokens != _backend => _tokens,
        Step.Blob => _cdn,
        _ => null,
    } ? fault : null;

    internal async Task AnswerAsync(HttpContext context)
    {
        var request = context.Request;
        var seen = new SeenRequest(
            context.Connection.RemoteIpAddress!.MapToIPv4(),
            request.Method,
            request.Host.Host,
            request.Path.Value!,
            request.Headers.ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase));
        _requests.Enqueue(seen);
        context.Response.OnStarting(() => Task.FromResult(seen.Status = context.Response.StatusCode));
        await Task.Delay(TimeSpan.FromMilliseconds(Behavior.DelayMilliseconds) + Delay, context.RequestAborted);
        await RouteAsync(context, seen.Host, seen.Path);
    }

    private static Task SendAsync(HttpContext context, int status, string type, string body)
    {
        (context.Response.StatusCode, context.Response.ContentType, context.Response.ContentLength) = (status, type, body.Length);
        return HttpMethods.IsHead(context.Request.Method) ? Task.CompletedTask : context.Response.WriteAsync(body, context.RequestAborted);
    }

    private static Task SendErrorAsync(HttpContext context, int status, string code) =>
        SendAsync(context, status, "application/json", $$"""{"errors":[{"code":"{{code}}","message":"{{code}}"}]}""");

    private static Task SendPageAsync(HttpContext context, int status) =>
        SendAsync(context, status, "text/html; charset=utf-8", $"<html><body><h1>{status}</h1></body></html>");

    private static Task RedirectAsync(HttpContext context, string location)
    {
        context.Response.Headers.Location = location;
        return SendAsync(context, 307, "text/html; charset=utf-8", $"<a href=\"{location}\">Temporary Redirect</a>.");
    }

    private static Task FailAsync(HttpContext context, Fault fault)
    {
        // nginx logs this status for a request without an answer. An answer replaces it.
        context.Response.StatusCode = 444;
        switch (fault.Failure)
        {
            case Failure.Page200: return SendPageAsync(context, 200);
            case Failure.Page403: return SendPageAsync(context, 403);
            case Failure.Page404: return SendPageAsync(context, 404);
            case Failure.Page503: return SendPageAsync(context, 503);
            case Failure.RedirectToPage: return RedirectAsync(context, PagePath);
            case Failure.RedirectLoop: return RedirectAsync(context, context.Request.Path);
            case Failure.Status429: return SendErrorAsync(context, 429, "TOOMANYREQUESTS");
            case Failure.Status500: return SendErrorAsync(context, 500, "UNKNOWN");
            case Failure.Status503: return SendErrorAsync(context, 503, "UNAVAILABLE");
            case var _ when fault.IsSilent: return HangAsync(context.RequestAborted);
            default:
                // Also ends a connection that is older than a fault below HTTP.
                context.Abort();
                return Task.CompletedTask;
        }
    }

    private static bool IsOf(NetworkCredential account, string authorization) =>
        authorization == $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{account.UserName}:{account.Password}"))}";

    private bool IsOwner(string authorization) => !IsOwnerRevoked && IsOf(Owner, authorization);

    private string UrlOf(string host) => $"{(Behavior.Transport == Transport.PlainHttp ? "http" : "https")}://{host}";

    private Fault? FaultAt(Step step) => Fault is { } fault && fault.Step == step ? fault : null;

    /// <summary>A registry with authentication does not reveal which repositories exist.</summary>
    private bool NeedsOwner(string repository) => Behavior.Authentication != Authentication.None
        && (repository.StartsWith(PrivatePrefix, StringComparison.Ordinal)
            || _repositories.GetValueOrDefault(repository) is not { IsPrivate: false });

    private Task RouteAsync(HttpContext context, string host, string path)
    {
        if (path == PagePath)
        {
            return SendPageAsync(context, 200);
        }

        if ((FaultOf(host) ?? (path == "/token" ? FaultAt(Step.Token) : null)) is { } fault)
        {
            return FailAsync(context, fault);
        }

        if (path == "/token")
        {
            return IssueTokenAsync(context);
        }

        context.Response.Headers["Docker-Distribution-Api-Version"] = "registry/2.0";
        if (ContentPath.Match(path) is not { Success: true } match)
        {
            return path is not ("/v2/" or "/v2") ? SendAsync(context, 404, "text/plain", "404 page not found\n")
                : Behavior.Authentication == Authentication.None || host != _backend || context.Request.Headers.Authorization.Count > 0
                    ? SendAsync(context, 200, "application/json", "{}")
                    : ChallengeAsync(context, "");
        }

        var (repository, reference) = (match.Groups["repository"].Value, match.Groups["reference"].Value);
        var stored = _repositories.GetValueOrDefault(repository) ?? new Repository();
        if (host == _cdn)
        {
            return stored.Find(reference, isManifest: false) is { } blob
                ? SendBlobAsync(context, blob.Path)
                : SendAsync(context, 403, "application/xml", "<Error><Code>AccessDenied</Code></Error>");
        }

        return host != _backend ? RedirectAsync(context, UrlOf(_backend) + path)
            : !IsAuthorized(context.Request.Headers.Authorization.ToString(), repository) ? RefuseAsync(context, repository)
            : stored.IsBlocked ? SendErrorAsync(context, 403, "DENIED")
            : LimitsAnonymousClients && context.Request.Headers.Authorization != "Bearer owner"
                ? SendErrorAsync(context, 429, "TOOMANYREQUESTS")
            : FaultAt(Step.Manifest) is { } overload ? FailAsync(context, overload)
            : match.Groups["kind"].Value == "manifests" ? AnswerManifestAsync(context, stored, reference)
            : AnswerBlobAsync(context, stored, reference);
    }

    private bool IsAuthorized(string authorization, string repository) => HasTokens
        ? authorization == "Bearer owner" || (authorization == "Bearer anonymous" && !NeedsOwner(repository))
        : IsOwner(authorization) || !NeedsOwner(repository);

    private Task RefuseAsync(HttpContext context, string repository)
    {
        var scope = $",scope=\"repository:{repository}:pull\"";
        return context.Request.Headers.Authorization != "Bearer anonymous" ? ChallengeAsync(context, scope) : Behavior.Denial switch
        {
            Denial.Forbidden => SendErrorAsync(context, 403, "DENIED"),
            Denial.NotFound => SendErrorAsync(context, 404, "NAME_UNKNOWN"),
            _ => ChallengeAsync(context, $"{scope},error=\"insufficient_scope\""),
        };
    }

    private Task ChallengeAsync(HttpContext context, string parameters)
    {
        context.Response.Headers.WWWAuthenticate =
            HasTokens ? $"Bearer realm=\"{UrlOf(_tokens)}/token\",service=\"{Name}\"{parameters}" : "Basic realm=\"registry\"";
        return HasTokens ? SendErrorAsync(context, 401, "UNAUTHORIZED") : SendPageAsync(context, 401);
    }

    private async Task IssueTokenAsync(HttpContext context)
    {
        var request = context.Request;
        var form = request.HasFormContentType ? await request.ReadFormAsync(context.RequestAborted) : null;
        var authorization = request.Headers.Authorization.ToString();
        var isOwner = form is null ? IsOwner(authorization) : form["password"] == Owner.Password && !IsOwnerRevoked;
        var isStranger = form is null ? IsOf(Stranger, authorization) : form["password"] == Stranger.Password;
        if (!isOwner && !isStranger && (form is not null || request.Headers.Authorization.Count > 0))
        {
            Interlocked.Increment(ref _failedLogins);
            await SendErrorAsync(context, 401, "UNAUTHORIZED");
            return;
        }

        var repositories = (form?["scope"] ?? request.Query["scope"]).SelectMany(scope => scope!.Split(' '))
            .Select(scope => scope.Split(':')).Where(parts => parts.Length == 3).Select(parts => parts[1]);
        var token = isOwner ? "owner" : "anonymous";
        await (!isOwner && Behavior.Denial == Denial.NoToken && repositories.Any(NeedsOwner) ? SendErrorAsync(context, 403, "DENIED")
            : SendAsync(context, 200, "application/json", $$"""{"token":"{{token}}","access_token":"{{token}}","expires_in":300}"""));
    }

    private async Task AnswerManifestAsync(HttpContext context, Repository stored, string reference)
    {
        await ManifestGate.WaitAsync(context.RequestAborted);
        await Task.Delay(ManifestDelay, context.RequestAborted);
        var (response, isHead) = (context.Response, HttpMethods.IsHead(context.Request.Method));
        var found = stored.Find(reference, isManifest: true) ?? (AnswersEveryReference ? stored.Find(Tag, isManifest: true) : null);
        if (isHead && Behavior.Head == HeadAnswer.NotAllowed)
        {
            await SendErrorAsync(context, 405, "UNSUPPORTED");
        }
        else if (found is not var (manifest, path))
        {
            await SendErrorAsync(context, 404, "MANIFEST_UNKNOWN");
        }
        else if (manifest.Digest == VulnerableManifest)
        {
            await SendErrorAsync(context, 412, "PROJECTPOLICYVIOLATION");
        }
        else if (RefusesDownloads && !isHead)
        {
            await SendErrorAsync(context, 403, "DENIED");
        }
        else if ((FaultAt(Step.StoredManifest) ?? (isHead ? null : FaultAt(Step.ManifestDownload))) is { } fault)
        {
            await FailAsync(context, fault);
        }
        else
        {
            response.ContentType = manifest.MediaType;
            response.ContentLength = isHead && Behavior.Head == HeadAnswer.NoLength ? null : manifest.Size;
            if (Behavior.Head != HeadAnswer.NoDigest)
            {
                response.Headers["Docker-Content-Digest"] = manifest.Digest;
            }

            await (isHead ? response.StartAsync(context.RequestAborted) : response.SendFileAsync(path, context.RequestAborted));
        }
    }

    private Task AnswerBlobAsync(HttpContext context, Repository stored, string digest) =>
        (Behavior.Blobs, stored.Find(digest, isManifest: false)) switch
        {
            (BlobSource.Bucket, _) or (BlobSource.Cdn, not null) => RedirectAsync(context, UrlOf(_cdn) + context.Request.Path.Value),
            (_, { } blob) => FaultAt(Step.Blob) is { } fault ? FailAsync(context, fault) : SendBlobAsync(context, blob.Path),
            _ => SendErrorAsync(context, 404, "BLOB_UNKNOWN"),
        };

    private static Task SendBlobAsync(HttpContext context, string path) =>
        Results.File(path, "application/octet-stream", enableRangeProcessing: true).ExecuteAsync(context);

    private sealed class Repository
    {
        /// <summary>Manifests and blobs, by digest and by tag.</summary>
        public ConcurrentDictionary<string, (BlobDescriptor Blob, string Path)> Content { get; } = [];

        public bool IsBlocked { get; set; }

        public bool IsPrivate { get; set; }

        public (BlobDescriptor Blob, string Path)? Find(string reference, bool isManifest) =>
            Content.TryGetValue(reference, out var found) && isManifest == IsManifest(found.Blob.MediaType) ? found : null;

        private static bool IsManifest(string type) =>
            type.Contains(".manifest.", StringComparison.Ordinal) || type.Contains(".index.", StringComparison.Ordinal);
    }
}
