using System.Security.Authentication;

namespace Peili.Shared;

/// <summary>Finds out why an HTTP request has failed.</summary>
public static class RequestFailures
{
    /// <summary>Returns the exception that names the cause. That of a TLS handshake is wrapped once more than others.</summary>
    public static Exception CauseOf(Exception failure) => failure.InnerException switch
    {
        AuthenticationException { InnerException: { } cause } => cause,
        { } cause => cause,
        null => failure,
    };
}
