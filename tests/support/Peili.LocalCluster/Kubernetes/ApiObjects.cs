using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Objects of a kube-apiserver by plain requests: hundreds of runs of kubectl are a good part of what tests cost.</summary>
/// <param name="client">Knows the server and an administrator; owned.</param>
public sealed class ApiObjects(HttpClient client) : IDisposable
{
    /// <summary>The objects below a path, as in <c>api/v1/nodes</c>.</summary>
    public async Task<IReadOnlyList<JsonObject>> ListAsync(string path, CancellationToken cancellationToken) =>
        [.. (await SendAsync(HttpMethod.Get, path, null, cancellationToken))!["items"]!.AsArray().Select(item => item!.AsObject())];

    /// <summary>Creates an object.</summary>
    /// <exception cref="InvalidOperationException">The server refuses it.</exception>
    public Task CreateAsync(string path, JsonObject created, CancellationToken cancellationToken) => SendAsync(HttpMethod.Post, path, created, cancellationToken);

    /// <summary>Creates an object, or gives it another spec.</summary>
    /// <exception cref="InvalidOperationException">The server refuses it.</exception>
    public async Task PutAsync(string path, JsonObject wanted, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(wanted);
        var own = $"{path}/{wanted["metadata"]!["name"]}";
        while (await SendAsync(HttpMethod.Get, own, null, cancellationToken) is { } there)
        {
            there["spec"] = wanted["spec"]?.DeepClone();
            if (await SendAsync(HttpMethod.Put, own, there, cancellationToken) is not null)
            {
                return;
            }
        }

        await CreateAsync(path, wanted, cancellationToken);
    }

    /// <summary>Deletes every object below a path at once. Those with finalizers are still there afterwards.</summary>
    public async Task DeleteAllAsync(string path)
    {
        foreach (var item in await ListAsync(path, CancellationToken.None))
        {
            await SendAsync(HttpMethod.Delete, $"{path}/{item["metadata"]!["name"]}?gracePeriodSeconds=0", null, CancellationToken.None);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => client.Dispose();

    /// <summary>Null where the object is not there, or has changed since it was read.</summary>
    private async Task<JsonNode?> SendAsync(HttpMethod method, string path, JsonNode? body, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));
            request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            using var answer = await client.SendAsync(request, cancellationToken);
            var text = await answer.Content.ReadAsStringAsync(cancellationToken);
            switch (answer.StatusCode)
            {
                case HttpStatusCode.NotFound when method != HttpMethod.Post:
                case HttpStatusCode.Conflict when method == HttpMethod.Put:
                    return null;
                case HttpStatusCode.TooManyRequests: // also right after a definition has changed
                    await Task.Delay(200, cancellationToken);
                    break;
                default:
                    return answer.IsSuccessStatusCode ? JsonNode.Parse(text) : throw new InvalidOperationException($"{method} {path}: {text}");
            }
        }
    }
}
