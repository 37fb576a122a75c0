using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Cleans up after a plugin that was killed or lost its connection. Only the operator's clock counts.</summary>
internal sealed partial class AbandonedUploads(ClusterWriter writer, TimeProvider time, ILogger<AbandonedUploads> logger)
{
    /// <summary>The plugin sends a heartbeat every ten seconds.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, (Heartbeat Heartbeat, DateTimeOffset At)> _seen = new(StringComparer.Ordinal);

    /// <summary>Withdraws the image's upload if its heartbeat has stopped, and deletes the object if it has no content.</summary>
    /// <returns>The time until the upload times out; null if there is none.</returns>
    /// <exception cref="ApiException">The object has changed meanwhile, or the call failed.</exception>
    public async Task<TimeSpan?> WithdrawAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        if (image.Spec.Upload is not { } upload)
        {
            Forget(image.Key.Name);
            return null;
        }

        var heartbeat = new Heartbeat(upload.TokenDigest, image.Metadata.Annotations?.GetValueOrDefault(LoadedImage.HeartbeatAnnotation));
        var remaining = Timeout - AgeOf(image.Key.Name, heartbeat);
        if (remaining > TimeSpan.Zero)
        {
            return remaining;
        }

        LogAbandoned(image.Spec.Image);
        if (image.Spec.Content is null)
        {
            await writer.DeleteAsync(CrdKinds.LoadedImage, image.Key, cancellationToken, image.Metadata.ResourceVersion);
            return null;
        }

        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = image.Metadata.ResourceVersion },
            ["spec"] = new JsonObject { ["upload"] = null },
        };
        await writer.PatchAsync(CrdKinds.LoadedImage, image.Key, Patch.Merge(patch), cancellationToken, mirror: "");
        return null;
    }

    public void Forget(string name) => _seen.Remove(name);

    private TimeSpan AgeOf(string name, Heartbeat heartbeat)
    {
        var now = time.GetUtcNow();
        if (_seen.TryGetValue(name, out var seen) && seen.Heartbeat == heartbeat)
        {
            return now - seen.At;
        }

        _seen[name] = (heartbeat, now);
        return TimeSpan.Zero;
    }

    [LoggerMessage(EventId = 600, Level = LogLevel.Information, Message = "Withdrawing the abandoned upload of {Image}")]
    private partial void LogAbandoned(string image);

    private sealed record Heartbeat(string TokenDigest, string? Value);
}
