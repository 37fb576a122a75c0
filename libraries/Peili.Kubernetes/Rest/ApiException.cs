using System.Net;
using System.Net.Sockets;
using k8s.Models;

namespace Peili.Kubernetes.Rest;

/// <summary>The API server refused a call, or did not answer it in time, in full, or in a form that can be read.</summary>
public sealed class ApiException : Exception
{
    /// <summary>Makes one for a refusal.</summary>
    /// <param name="status">What the server said.</param>
    /// <param name="statusCode">The HTTP status.</param>
    /// <param name="retryAfter">How long the server asks to be left alone.</param>
    public ApiException(V1Status status, HttpStatusCode statusCode, TimeSpan? retryAfter = null)
        : base(status?.Message ?? status?.Reason ?? $"the API server answered {(int)statusCode}") =>
        (Status, StatusCode, RetryAfter) = (status, statusCode, retryAfter);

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
        or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnprocessableEntity;

    /// <summary>The server or the way to it is in trouble, which may pass: no connection, no answer in time, too many requests, or an error of its own.</summary>
    public bool IsTransient => StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError
        || (StatusCode is null && InnerException is OperationCanceledException or SocketException or IOException or HttpRequestException { HttpRequestError: not (HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError) });

    /// <summary>The version to go on from is too old: it takes a new list.</summary>
    public bool IsExpired => StatusCode == HttpStatusCode.Gone || Status?.Reason is "Expired" or "Gone";
}
