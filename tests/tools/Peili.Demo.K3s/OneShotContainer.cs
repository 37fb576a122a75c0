using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Peili.LocalCluster;

namespace Peili.Demo.K3s;

/// <summary>Runs a container to its end. Testcontainers takes a container that has ended for one that failed to start.</summary>
internal static class OneShotContainer
{
    private const int FrameHeaderSize = 8;
    private static readonly Poll s_poll = new(TimeSpan.FromMinutes(15), TimeSpan.FromMilliseconds(250));

    /// <summary>Returns the exit status, and standard output and error together. The container is removed.</summary>
    /// <param name="engine">The engine.</param>
    /// <param name="configuration">The body of the engine's <c>/containers/create</c>.</param>
    /// <param name="cancellationToken">Ends the container.</param>
    internal static async Task<(int Status, string Output)> RunAsync(
        DockerEngine engine, JsonObject configuration, CancellationToken cancellationToken)
    {
        using var body = new StringContent(configuration.ToJsonString(), Encoding.UTF8, "application/json");
        var path = $"/containers/{JsonNode.Parse(await SendAsync(HttpMethod.Post, "/containers/create", body))!["Id"]}";
        try
        {
            await SendAsync(HttpMethod.Post, $"{path}/start");
            JsonNode state = new JsonObject();
            await s_poll.UntilAsync(
                async () =>
                {
                    state = JsonNode.Parse(await SendAsync(HttpMethod.Get, $"{path}/json"))!["State"]!;
                    return !(bool)state["Running"]!;
                },
                () => $"{configuration["Entrypoint"]} has ended",
                cancellationToken);
            return ((int)state["ExitCode"]!, JoinFrames(await SendAsync(HttpMethod.Get, $"{path}/logs?stdout=true&stderr=true")));
        }
        finally
        {
            using var deleted = await engine.Client.DeleteAsync(new Uri($"{path}?force=true", UriKind.Relative), CancellationToken.None);
        }

        async Task<byte[]> SendAsync(HttpMethod method, string target, HttpContent? content = null)
        {
            using var request = new HttpRequestMessage(method, new Uri(target, UriKind.Relative)) { Content = content };
            using var response = await engine.Client.SendAsync(request, cancellationToken);
            var bytes = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            return response.IsSuccessStatusCode
                ? bytes
                : throw new InvalidOperationException($"{target}: {Encoding.UTF8.GetString(bytes)}");
        }
    }

    /// <summary>The engine sends a log in frames. The last four bytes of a frame's header are its length.</summary>
    private static string JoinFrames(ReadOnlySpan<byte> frames)
    {
        var text = new StringBuilder();
        while (!frames.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(frames[(FrameHeaderSize - sizeof(int))..]);
            text.Append(Encoding.UTF8.GetString(frames.Slice(FrameHeaderSize, length)));
            frames = frames[(FrameHeaderSize + length)..];
        }

        return text.ToString();
    }
}
