using System.Net;

namespace Peili.Kubernetes.Rest;

/// <summary>
/// Counts responses and buffers the body of an error. KubernetesClient reads that body without a deadline or a limit, so a server that
/// stalls would block the call forever.
/// </summary>
internal sealed class ResponseGuard(ApiClientOptions options) : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpStatusCode? code = null;
        try
        {
            var response = await base.SendAsync(request, cancellationToken);
            code = response.StatusCode;
            if (!response.IsSuccessStatusCode && code != HttpStatusCode.SwitchingProtocols)
            {
                await response.Content.LoadIntoBufferAsync(options.MaxAnswerBytes, cancellationToken);
            }

            return response;
        }
        finally
        {
            options.Answered?.Invoke(request.Method, code);
        }
    }
}
