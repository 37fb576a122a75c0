using System.Net;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>A request is refused, with a status and an error code of the OCI distribution specification.</summary>
internal sealed class PushException(HttpStatusCode status, string code, string message) : Exception(message)
{
    public HttpStatusCode Status => status;

    public string Code => code;
}
