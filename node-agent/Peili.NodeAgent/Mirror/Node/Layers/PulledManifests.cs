using Peili.Containerd;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Node.Layers;

/// <summary>
/// Has a manifest labelled while containerd pulls its image. containerd requests a manifest, commits it, and then requests the blobs
/// that it names. The pull holds its layers until it ends, and cannot end while such a request is open. Any later trigger would race
/// with the garbage collector.
/// </summary>
internal sealed partial class PulledManifests(
    AgentOptions options, LayerKeeper keeper, ImageStoreWatcher watcher, TimeProvider time, ILogger<PulledManifests> logger)
{
    /// <summary>Manifests of failed pulls stay until newer ones displace them.</summary>
    private const int Capacity = 256;

    /// <summary>An update takes about 10 ms. After this time the pull continues, and so does the update.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<ContentRequest> _pending = [];

    /// <summary>Handles a GET request of this node's containerd for shared content, before it is answered.</summary>
    public Task OnRequestAsync(ContentRequest request)
    {
        if (!options.Layers.IsOn || request.Digest is not { } digest)
        {
            return Task.CompletedTask;
        }

        lock (_lock)
        {
            if (request.Path.Kind == ContentKind.Manifest)
            {
                _pending.Remove(request);
                _pending.Add(request);
                _pending.RemoveRange(0, Math.Max(0, _pending.Count - Capacity));
                return Task.CompletedTask;
            }
        }

        return KeepAsync(request, digest);
    }

    private async Task KeepAsync(ContentRequest request, Digest blob)
    {
        List<ContentRequest> candidates;
        lock (_lock)
        {
            candidates = _pending.FindAll(manifest => manifest.Path.Repository == request.Path.Repository);
        }

        foreach (var manifest in candidates)
        {
            if (await TryFinishAsync(manifest, blob))
            {
                lock (_lock)
                {
                    _pending.Remove(manifest);
                }
            }
        }
    }

    /// <summary>Returns false if a later request is to try again: the manifest belongs to another pull, which is not as far yet.</summary>
    private async Task<bool> TryFinishAsync(ContentRequest request, Digest blob)
    {
        var manifest = request.Digest!.Value;
        try
        {
            if (watcher.ContentStore?.TryReadChildren(manifest) is not { } children)
            {
                return false;
            }

            if (children.All(child => MediaTypes.IsManifest(child.MediaType)))
            {
                return true;
            }

            if (!children.Any(child => child.Digest == blob))
            {
                return false;
            }

            return await keeper.KeepPulledAsync(request).WaitAsync(s_timeout, time) is not null;
        }
        catch (Exception exception) when (exception is IOException or TimeoutException)
        {
            LogLate(manifest, exception.Message);
            return true;
        }
    }

    [LoggerMessage(EventId = 1203, Level = LogLevel.Warning, Message = "The pull of {Manifest} continues before its layers are kept: {Reason}")]
    private partial void LogLate(Digest manifest, string reason);
}
