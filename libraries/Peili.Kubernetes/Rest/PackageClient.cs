using k8s;

namespace Peili.Kubernetes.Rest;

/// <summary>KubernetesClient's client, opened for requests whose answers are read into records of our own.</summary>
internal sealed class PackageClient(KubernetesClientConfiguration configuration, params DelegatingHandler[] handlers)
    : k8s.Kubernetes(configuration, handlers)
{
    /// <summary>Authenticates and sends a request, and returns when the headers have arrived.</summary>
    /// <exception cref="k8s.Autorest.HttpOperationException">The status is no success.</exception>
    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendRequestRaw("", request, cancellationToken);
}
