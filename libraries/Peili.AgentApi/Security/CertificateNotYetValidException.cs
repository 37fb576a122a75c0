using System.Security.Authentication;

namespace Peili.AgentApi.Security;

/// <summary>A peer's certificate is from a trusted authority, but begins later than this machine's clock says it is.</summary>
/// <param name="validFrom">The certificate's start, UTC.</param>
public sealed class CertificateNotYetValidException(DateTime validFrom)
    : AuthenticationException($"its certificate is valid only from {validFrom:u}, and the operator's clock is behind that");
