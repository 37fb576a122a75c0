using System.Collections.Immutable;
using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// Adds an image to the grants of the secrets that have pulled it by tag. containerd's probe does not tell the digest, so that is read
/// from the image store. Thread-safe.
/// </summary>
/// <param name="updates">Changes the grants.</param>
/// <param name="time">The clock.</param>
/// <param name="images">The images on this node; null for none.</param>
internal sealed class AwaitedImages(GrantUpdates updates, TimeProvider time, ImageStoreWatcher? images = null) : IDisposable
{
    private const int MaxTags = 256;

    private readonly Lock _lock = new();
    private readonly ExpiringMap<string, ImmutableHashSet<GrantKey>> _keys = new(MaxTags, GrantStore.MaxPullTime, time);

    /// <summary>Records that a secret pulls a tag. Returns the digest that this node has for it so far; null for none.</summary>
    public Digest? Add(ContentRequest tag, GrantKey key)
    {
        lock (_lock)
        {
            var others = _keys.TryGet(tag.QualifiedName, out var keys) ? keys : [];
            _keys.Set(tag.QualifiedName, others.Add(key));
        }

        return images?.Current is { } current && current.TryResolve(tag.QualifiedName, out var digest) ? digest : null;
    }

    /// <summary>Called when a name in the image store is new, or has a new digest.</summary>
    public async Task OnArrivalAsync(ContentRequest name, Digest digest, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var image = GrantedImages.Describe(name.Path, digest, now);
        foreach (var key in Take(name))
        {
            await updates.ApplyAsync(name.QualifiedRepository, list => list.WithImage(key, image, now), cancellationToken);
        }
    }

    public void Dispose() => _keys.Dispose();

    private ImmutableHashSet<GrantKey> Take(ContentRequest name)
    {
        lock (_lock)
        {
            return _keys.TryGet(name.QualifiedName, out var keys) && _keys.Remove(name.QualifiedName) ? keys : [];
        }
    }
}
