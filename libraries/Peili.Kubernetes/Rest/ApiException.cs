using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using k8s.Autorest;
using k8s.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Rest;

/// <summary>The API server refused a call, or did not answer it in time, in full, or in a form that can be read.</summary>
public sealed class ApiException : Exception
{
    /// <summary>A longer Retry-After is ignored.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(5);

    /// <summary>Makes one for a refusal.</summary>
    /// <param name="status">What the server said.</param>
    /// <param name="statusCode">The HTTP status.</param>
    /// <param name="retryAfter">How long the server asks to be left alone.</param>
    /// <param name="innerException">The package's exception.</param>
    public ApiException(V1Status status, HttpStatusCode statusCode, TimeSpan? retryAfter = null, Exception? innerException = null)
        : base(status.Message ?? status.Reason ?? $"the API server answered {(int)statusCode}", innerException)
    {
        retryAfter ??= status.Details?.RetryAfterSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : null;
        (Status, StatusCode) = (status, statusCode);
        RetryAfter = retryAfter >= TimeSpan.Zero && retryAfter <= s_longestWait ? retryAfter : null;
    }

    /// <summary>Makes one for a call without an answer.</summary>
    public ApiException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }

    /// <summary>What the server said; null where it did not answer.</summary>
    public V1Status? Status { get; }

    /// <summary>The HTTP status; null where the server did not answer.</summary>
    public HttpStatusCode? StatusCode { get; }

    /// <summary>How long the server asks to be left alone, where it does.</summary>
    public TimeSpan? RetryAfter { get; }

    /// <summary>There is no such object, or no such kind.</summary>
    public bool IsNotFound => StatusCode == HttpStatusCode.NotFound;

    /// <summary>The object to be created is there already.</summary>
    public bool IsAlreadyExists => StatusCode == HttpStatusCode.Conflict && Status?.Reason == "AlreadyExists";

    /// <summary>The object is another version than the caller meant, or another manager owns a field of it.</summary>
    public bool IsConflict => StatusCode == HttpStatusCode.Conflict && !IsAlreadyExists;

    /// <summary>
    /// The server does not want it: rights, admission or a rule are against it. Trying again helps once somebody has changed one of them; what is in the way says the message.
    /// </summary>
    public bool IsRefused => StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.Forbidden or HttpStatusCode.MethodNotAllowed or HttpStatusCode.NotAcceptable
        or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnprocessableEntity || LacksQuota;

    /// <summary>The server or the way to it is in trouble, which may pass: no connection, no answer in time, too many requests, or an error of its own.</summary>
    public bool IsTransient => (StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError && !LacksQuota)
        || (StatusCode is null && InnerException is OperationCanceledException or SocketException or IOException or HttpRequestException { HttpRequestError: not (HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError) });

    /// <summary>The server did not process the request and asks for a later attempt, so a write can be repeated too.</summary>
    public bool IsThrottled =>
        StatusCode == HttpStatusCode.TooManyRequests
            || (StatusCode >= HttpStatusCode.InternalServerError && RetryAfter is not null && !IsExpired);

    /// <summary>The server does not have the version to resume from, so a new list is needed.</summary>
    public bool IsExpired => StatusCode == HttpStatusCode.Gone || Status?.Reason is "Expired" or "Gone"
        || Status?.Details?.Causes?.Any(cause => cause.Reason == "ResourceVersionTooLarge") == true;

    /// <summary>Admission rejects a limited resource that no quota covers with 500, not 403. GKE limits critical pods this way.</summary>
    private bool LacksQuota =>
        StatusCode == HttpStatusCode.InternalServerError && Message.Contains("insufficient quota to ", StringComparison.Ordinal);

    internal static ApiException From(HttpOperationException exception)
    {
        var response = exception.Response;
        var header = response.Headers.FirstOrDefault(header => header.Key.Equals("Retry-After", StringComparison.OrdinalIgnoreCase)).Value;
        var retryAfter = RetryConditionHeaderValue.TryParse(header?.FirstOrDefault(), out var parsed) ? parsed.Delta : null;
        return new ApiException(StatusOf(response.Content, (int)response.StatusCode), response.StatusCode, retryAfter, exception);
    }

    private static V1Status StatusOf(string body, int code)
    {
        try
        {
            // Servers give no reason with their own failures, and many webhooks none with a rejection.
            if (JsonSerializer.Deserialize(body, ModelJson.Default.V1Status) is { } status && (status.Reason ?? status.Message) is not null)
            {
                return status;
            }
        }
        catch (JsonException)
        {
            // Proxies, and paths that the server does not serve, respond in plain text.
        }

        return new V1Status { Code = code, Message = $"the API server answered {code}: {body[..Math.Min(body.Length, 200)].Trim()}" };
    }
}
