using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>Downloads a layer into containerd from the hosts of its registry, as for a pod without a pull secret.</summary>
internal sealed class RegistryBlobs(
    ContainerdClient containerd, UpstreamRoutes routes, RegistryHandlerFactory createHandler, ReadClientSettings readClient, TimeProvider time) : IRegistryBlobs
{
    private const int MaxRequests = 6;

    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(30);

    public async Task<string?> StoreAsync(ContentRequest image, Descriptor layer, CancellationToken cancellationToken)
    {
        var blob = (image with { Path = image.Path with { Kind = ContentKind.Blob } }).At(layer.Digest);
        var error = $"containerd has no host for {image.Registry}";
        foreach (var host in routes.Of(image.Registry!).Select(host => host.AsSecured()))
        {
            using var stall = new CancellationTokenSource(s_stall, time);
            using var opening = CancellationTokenSource.CreateLinkedTokenSource(stall.Token, cancellationToken);
            try
            {
                using var connection = new RegistryConnection(host.Settings, createHandler, readClient, time);
                using var response = await GetAsync(connection, new Uri(host.UrlOf(blob.Path, image.Registry!)), opening.Token);
                stall.CancelAfter(Timeout.InfiniteTimeSpan);
                if (response.StatusCode == HttpStatusCode.OK)
                {
                    await using var body = await response.Content.ReadAsStreamAsync(cancellationToken);
                    await containerd.WriteContentAsync(layer, body, s_stall, cancellationToken);
                    return null;
                }

                error = $"{host.Url} answered {(int)response.StatusCode}";
            }
            catch (Exception exception) when (exception is HttpRequestException or IOException or InvalidDataException or UriFormatException
                or UnauthorizedAccessException or CryptographicException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                error = $"{host.Url}: {(stall.IsCancellationRequested ? "no response in time" : exception.GetBaseException().Message)}";
            }
        }

        return error;
    }

    /// <summary>Follows redirects and fetches a token. Headers and token go only to the host that they are for.</summary>
    private static async Task<HttpResponseMessage> GetAsync(RegistryConnection connection, Uri first, CancellationToken cancellationToken)
    {
        var url = first;
        AuthenticationHeaderValue? token = null;
        string? tokenHost = null;
        for (var count = 0; count < MaxRequests; count++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, url);
            connection.AddHeaders(request, url.Authority == first.Authority, url.Authority == tokenHost ? token : null);
            var response = await connection.SendAsync(request, cancellationToken);
            if ((int)response.StatusCode is >= 300 and < 400 && response.Headers.Location is { } location
                && RegistryTrust.MayRedirect(url, new Uri(url, location)))
            {
                response.Dispose();
                url = new Uri(url, location);
                continue;
            }

            if (response.StatusCode != HttpStatusCode.Unauthorized || tokenHost is not null
                || BearerChallenge.Find(response.Headers.WwwAuthenticate) is not { } challenge)
            {
                return response;
            }

            response.Dispose();
            if (!RegistryTrust.MayIssueTokens(url, challenge.Realm))
            {
                throw new IOException($"its tokens come from {challenge.Realm.Host}, and agents fetch none from another domain");
            }

            using var issued = await TokenRequest.SendAsync(connection, challenge, PullCredentials.Anonymous, cancellationToken);
            token = await TokenRequest.ReadAsync(issued, cancellationToken);
            tokenHost = url.Authority;
        }

        throw new IOException("too many redirects");
    }
}
