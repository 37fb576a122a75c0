using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Rest;

public sealed partial class ApiClient
{
    /// <summary>Runs a command in a container. The stream writes to its standard input, and reads its standard output.</summary>
    /// <exception cref="ApiException">The API server or kubelet did not start it.</exception>
    public async Task<Stream> ExecAsync(
        NamespacedName pod, string container, IEnumerable<string> command, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(command);
        var request = new ApiRequest(HttpMethod.Get, s_pods.PathOf(pod, "exec")) { WebSocketProtocol = ExecStream.Protocol }
            .With("container", container).With("stdin", "true").With("stdout", "true");
        foreach (var word in command)
        {
            request.With("command", word);
        }

        using var deadline = new CallDeadline(_options.Timeout, _options.TimeProvider, cancellationToken);
        try
        {
            var response = await _connection.SendAsync(request, deadline);
            return new ExecStream(await response.Content.ReadAsStreamAsync(deadline.Token));
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException($"{request.Method} {request.Path}: no answer within {_options.Timeout.TotalSeconds:F0} s", exception);
        }
    }
}
