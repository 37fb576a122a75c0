using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;

namespace Peili.Operator.Loading;

/// <summary>Cleans up after a plugin that was killed or lost its connection. Only the operator's clock counts.</summary>
internal sealed partial class AbandonedUploads(ClusterWriter writer, TimeProvider time, ILogger<AbandonedUploads> logger)
{
    /// <summary>The plugin sends a heartbeat every ten seconds.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private Dictionary<Heartbeat, DateTimeOffset> _seen = [];

    /// <summary>Withdraws the uploads without heartbeat, and deletes the objects that have no content.</summary>
    /// <exception cref="ApiException">An object has changed meanwhile, or the call failed.</exception>
    public async Task WithdrawAsync(IEnumerable<LoadedImage> images, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var uploads = images.Where(image => image.Spec.Upload is not null).ToList();
        _seen = uploads.Select(HeartbeatOf).ToDictionary(heartbeat => heartbeat, heartbeat => _seen.GetValueOrDefault(heartbeat, now));
        foreach (var image in uploads.Where(image => now - _seen[HeartbeatOf(image)] >= Timeout))
        {
            LogAbandoned(image.Spec.Image);
            if (image.Spec.Content is null)
            {
                await writer.DeleteAsync(CrdKinds.LoadedImage, image.Key, cancellationToken, image.Metadata.ResourceVersion);
                continue;
            }

            var patch = new JsonObject
            {
                ["metadata"] = new JsonObject { ["resourceVersion"] = image.Metadata.ResourceVersion },
                ["spec"] = new JsonObject { ["upload"] = null },
            };
            await writer.PatchAsync(CrdKinds.LoadedImage, image.Key, Patch.Merge(patch), cancellationToken, mirror: "");
        }
    }

    private static Heartbeat HeartbeatOf(LoadedImage image) =>
        new(image.Key.Name, image.Spec.Upload!.TokenDigest, image.Metadata.Annotations?.GetValueOrDefault(LoadedImage.HeartbeatAnnotation));

    [LoggerMessage(EventId = 600, Level = LogLevel.Information, Message = "Withdrawing the abandoned upload of {Image}")]
    private partial void LogAbandoned(string image);

    private sealed record Heartbeat(string Name, string TokenDigest, string? Value);
}
