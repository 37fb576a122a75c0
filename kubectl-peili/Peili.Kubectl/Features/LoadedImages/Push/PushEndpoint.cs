using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Peili.Kubectl.Common.Archives;
using Peili.Kubernetes.Rest;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>The push half of the OCI distribution API.</summary>
/// <param name="access">Who may push.</param>
/// <param name="prefix">For repositories that do not begin with a host; with a final slash.</param>
/// <param name="buffer">Takes the blobs.</param>
/// <param name="target">Takes the images.</param>
/// <param name="writeLine">Prints why a push fails, because some clients hide the message.</param>
internal sealed class PushEndpoint(PushAccess access, string prefix, PushBuffer buffer, IPushTarget target, Action<string> writeLine)
{
    private const string DigestHeader = "Docker-Content-Digest";

    public async Task HandleAsync(HttpContext http)
    {
        http.Response.Headers["Docker-Distribution-API-Version"] = "registry/2.0";
        try
        {
            access.Check(http.Request);
        }
        catch (PushException refusal)
        {
            await WriteErrorAsync(http, refusal);
            return;
        }

        try
        {
            await RouteAsync(http);
        }
        catch (Exception failure) when (failure is PushException || LoadReport.IsExpected(failure))
        {
            var error = failure as PushException ?? Translate(failure);
            if (error.Status != HttpStatusCode.NotFound)
            {
                var subject = PushPath.Parse(http.Request.Path.Value ?? "")?.Repository;
                writeLine($"a push to {subject} failed: {error.Message}");
            }

            await WriteErrorAsync(http, error);
        }
    }

    /// <summary>Clients repeat a request after a status from 500 on, and show the message only of one below.</summary>
    private static PushException Translate(Exception failure) => failure switch
    {
        InvalidDataException => new(HttpStatusCode.BadRequest, "MANIFEST_INVALID", failure.Message),
        LinkLostException or ApiException { IsTransient: true } =>
            new(HttpStatusCode.ServiceUnavailable, "UNAVAILABLE", failure.Message),
        _ => new(HttpStatusCode.Forbidden, "DENIED", failure.Message),
    };

    private static Task WriteErrorAsync(HttpContext http, PushException error)
    {
        http.Response.StatusCode = (int)error.Status;
        if (error.Status == HttpStatusCode.Unauthorized)
        {
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"peili\"";
        }

        var body = new JsonObject { ["errors"] = new JsonArray(new JsonObject { ["code"] = error.Code, ["message"] = error.Message }) };
        return WriteAsync(http, "application/json", Encoding.UTF8.GetBytes(body.ToJsonString()));
    }

    private static async Task WriteAsync(HttpContext http, string mediaType, byte[] body)
    {
        http.Response.ContentType = mediaType;
        http.Response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
        {
            await http.Response.Body.WriteAsync(body, http.RequestAborted);
        }
    }

    private static Digest ParseDigest(string? text) => Digest.ParseOrNull(text)
        ?? throw new PushException(HttpStatusCode.BadRequest, "DIGEST_INVALID", "only SHA-256 digests are supported");

    /// <summary>Returns the first byte of <c>Content-Range: 0-99</c>; null without that header.</summary>
    private static long? OffsetOf(HttpRequest request)
    {
        if ((string?)request.Headers.ContentRange is not { } range)
        {
            return null;
        }

        return long.TryParse(range.Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            ? offset
            : throw new PushException(HttpStatusCode.RequestedRangeNotSatisfiable, "BLOB_UPLOAD_INVALID", "invalid Content-Range");
    }

    private static void WriteCreated(HttpContext http, PushPath path, string kind, Digest digest)
    {
        http.Response.StatusCode = StatusCodes.Status201Created;
        http.Response.Headers.Location = $"/v2/{path.Repository}/{kind}/{digest}";
        http.Response.Headers[DigestHeader] = digest.ToString();
    }

    private static void WriteUploadState(HttpContext http, PushPath path, int status, long size)
    {
        http.Response.StatusCode = status;
        http.Response.Headers.Location = $"/v2/{path.Repository}/{PushPath.Uploads}/{path.Reference}";
        http.Response.Headers["Docker-Upload-UUID"] = path.Reference;
        http.Response.Headers.Range = string.Create(CultureInfo.InvariantCulture, $"0-{Math.Max(size - 1, 0)}");
    }

    private static async Task<byte[]> ReadManifestAsync(HttpContext http)
    {
        using var bytes = new MemoryStream();
        var block = new byte[16 * 1024];
        while (await http.Request.Body.ReadAsync(block, http.RequestAborted) is > 0 and var count)
        {
            if (bytes.Length + count > Manifest.MaxLength)
            {
                throw new PushException(HttpStatusCode.RequestEntityTooLarge, "SIZE_INVALID", "a manifest may have 4 MiB");
            }

            bytes.Write(block, 0, count);
        }

        return bytes.ToArray();
    }

    private async Task RouteAsync(HttpContext http)
    {
        if (http.Request.Path.Value is "/v2/" or "/v2")
        {
            await WriteAsync(http, "application/json", "{}"u8.ToArray());
            return;
        }

        var path = PushPath.Parse(http.Request.Path.Value ?? "")
            ?? throw new PushException(HttpStatusCode.NotFound, "UNSUPPORTED", "this registry only takes pushes, to names in lower case");
        switch (http.Request.Method, path.Kind)
        {
            case ("HEAD", PushPath.Blobs):
                await DescribeBlobAsync(http, ParseDigest(path.Reference));
                break;
            case ("POST", PushPath.Uploads):
                await BeginUploadAsync(http, path);
                break;
            case ("PATCH", PushPath.Uploads):
                var size = await buffer.AppendAsync(path.Reference, http.Request.Body, OffsetOf(http.Request), null, http.RequestAborted);
                WriteUploadState(http, path, StatusCodes.Status202Accepted, size);
                break;
            case ("PUT", PushPath.Uploads):
                await CompleteUploadAsync(http, path, ParseDigest(http.Request.Query["digest"]));
                break;
            case ("GET", PushPath.Uploads):
                WriteUploadState(http, path, StatusCodes.Status204NoContent, buffer.SizeOfUpload(path.Reference));
                break;
            case ("DELETE", PushPath.Uploads):
                buffer.Cancel(path.Reference);
                http.Response.StatusCode = StatusCodes.Status204NoContent;
                break;
            case ("HEAD" or "GET", PushPath.Manifests):
                await SendManifestAsync(http, NameOf(http, path));
                break;
            case ("PUT", PushPath.Manifests):
                await ReceiveManifestAsync(http, path);
                break;
            case ("GET", PushPath.Blobs):
                await SendDocumentAsync(http, ParseDigest(path.Reference));
                break;
            case ("GET", PushPath.Tags):
                await SendTagsAsync(http, path);
                break;
            default:
                throw new PushException(HttpStatusCode.MethodNotAllowed, "UNSUPPORTED", "this registry only takes pushes");
        }
    }

    private ImageReference NameOf(HttpContext http, PushPath path) => path.ToName(prefix, http.Connection.LocalPort);

    private async Task SendDocumentAsync(HttpContext http, Digest digest)
    {
        var bytes = await target.FindDocumentAsync(digest)
            ?? throw new PushException(HttpStatusCode.NotFound, "BLOB_UNKNOWN", "this registry serves no layers; use kubectl peili save");
        http.Response.Headers[DigestHeader] = digest.ToString();
        await WriteAsync(http, "application/octet-stream", bytes);
    }

    private async Task SendTagsAsync(HttpContext http, PushPath path)
    {
        var tags = await target.ListTagsAsync(NameOf(http, path));
        var body = new JsonObject { ["name"] = path.Repository, ["tags"] = new JsonArray([.. tags.Select(tag => (JsonNode)tag)]) };
        await WriteAsync(http, "application/json", Encoding.UTF8.GetBytes(body.ToJsonString()));
    }

    private async Task<long?> FindBlobAsync(Digest digest) => buffer.SizeOf(digest) ?? await target.FindBlobAsync(digest);

    private async Task DescribeBlobAsync(HttpContext http, Digest digest)
    {
        http.Response.ContentLength = await FindBlobAsync(digest)
            ?? throw new PushException(HttpStatusCode.NotFound, "BLOB_UNKNOWN", $"no node has {digest}");
        http.Response.ContentType = "application/octet-stream";
        http.Response.Headers[DigestHeader] = digest.ToString();
    }

    private async Task BeginUploadAsync(HttpContext http, PushPath path)
    {
        await target.CheckRepositoryAsync(NameOf(http, path));
        if (Digest.ParseOrNull(http.Request.Query["mount"]) is { } mounted && await FindBlobAsync(mounted) is not null)
        {
            WriteCreated(http, path, PushPath.Blobs, mounted);
        }
        else if (http.Request.Query.TryGetValue("digest", out var text))
        {
            var digest = ParseDigest(text);
            await CompleteUploadAsync(http, path with { Reference = buffer.Begin() }, digest);
        }
        else
        {
            WriteUploadState(http, path with { Reference = buffer.Begin() }, StatusCodes.Status202Accepted, size: 0);
        }
    }

    private async Task CompleteUploadAsync(HttpContext http, PushPath path, Digest digest)
    {
        await buffer.AppendAsync(path.Reference, http.Request.Body, OffsetOf(http.Request), digest, http.RequestAborted);
        WriteCreated(http, path, PushPath.Blobs, digest);
    }

    private async Task SendManifestAsync(HttpContext http, ImageReference name)
    {
        var bytes = await target.FindManifestAsync(name, mayReplacePush: HttpMethods.IsHead(http.Request.Method))
            ?? throw new PushException(HttpStatusCode.NotFound, "MANIFEST_UNKNOWN", $"{name} is not loaded");
        http.Response.Headers[DigestHeader] = Digest.Compute(bytes).ToString();
        await WriteAsync(http, Manifest.DetectMediaType(bytes) ?? MediaTypes.OciManifest, bytes);
    }

    private async Task ReceiveManifestAsync(HttpContext http, PushPath path)
    {
        var name = NameOf(http, path);
        var bytes = await ReadManifestAsync(http);
        var manifest = ArchiveDescriptors.Describe(ManifestDocument.Parse(bytes).MediaType, bytes);
        if (name.Digest is { } digest && digest != manifest.Digest)
        {
            throw new PushException(HttpStatusCode.BadRequest, "DIGEST_INVALID", $"the manifest does not match the digest {digest}");
        }

        await buffer.AddAsync(bytes, http.RequestAborted);
        await target.LoadAsync(name, manifest, http.RequestAborted);
        WriteCreated(http, path, PushPath.Manifests, manifest.Digest);
    }
}
