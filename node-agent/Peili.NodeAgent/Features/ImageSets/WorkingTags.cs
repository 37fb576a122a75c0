using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>
/// Keeps the tags of ImageSets on an image that this node can run. containerd moves a tag even if the pulled image has nothing for the
/// node's platform. The earlier image then stays under its ID, so the tag can move back. Thread-safe.
/// </summary>
internal sealed partial class WorkingTags(INodeStore store, NodeDisk disk, NamesWithoutRegistry loaded, ILogger<WorkingTags> logger)
{
    private readonly Lock _lock = new();

    /// <summary>The value is null while the node does not have the name.</summary>
    private Dictionary<string, Tag?> _tags = [];

    /// <summary>Replaces the images, by containerd's names.</summary>
    public void SetImages(IEnumerable<string> names)
    {
        var tags = names.Distinct(StringComparer.Ordinal).Where(name => ImageReference.ParseStored(name) is { Digest: null });
        lock (_lock)
        {
            _tags = tags.ToDictionary(name => name, name => _tags.GetValueOrDefault(name), StringComparer.Ordinal);
        }
    }

    /// <summary>Returns the image that a tag is about to move back to; null if the tag stays where the snapshot has it.</summary>
    public Digest? FindReplaced(ImageStoreSnapshot snapshot, string name)
    {
        lock (_lock)
        {
            if (!_tags.TryGetValue(name, out var before))
            {
                return null;
            }

            var tag = Follow(before, snapshot, name);
            _tags[name] = tag;
            return tag?.Current == tag?.Working ? null : tag?.Working;
        }
    }

    /// <summary>Returns the last image of another platform that has replaced a tag's present one; null if none has.</summary>
    public Digest? FindForeign(string name)
    {
        lock (_lock)
        {
            return _tags.GetValueOrDefault(name)?.Foreign;
        }
    }

    /// <summary>Moves the tags back that pulls have moved to another platform.</summary>
    public async Task RestoreAsync(CancellationToken cancellationToken)
    {
        string[] names;
        lock (_lock)
        {
            names = [.. _tags.Keys];
        }

        var snapshot = store.Snapshot;
        foreach (var name in names)
        {
            // The snapshot lags, so containerd confirms both images.
            if (FindReplaced(snapshot, name) is { } working
                && await store.FindTargetAsync(working, cancellationToken) is { } target
                && await store.GetImageTargetAsync(name, cancellationToken) == snapshot.Targets[name])
            {
                await store.TagAsync(name, target, cancellationToken);
                LogRestored(name, snapshot.Targets[name], working);
            }
        }
    }

    private Tag? Follow(Tag? before, ImageStoreSnapshot snapshot, string name)
    {
        if (!snapshot.TryResolve(name, out var current) || store.Content is not { } content)
        {
            return null;
        }

        if (before is not null && current == (before.Working ?? before.Current))
        {
            return before with { Current = current };
        }

        if (!PlatformContent.LacksOwnPlatform(content, snapshot, current))
        {
            return new Tag(current, Working: current, Foreign: null);
        }

        return before?.Working is { } working && MayMoveBack(snapshot, name, working)
            ? new Tag(current, working, Foreign: current)
            : new Tag(current, Working: null, Foreign: null);
    }

    /// <summary>The tag of a loaded image follows its LoadedImage alone.</summary>
    private bool MayMoveBack(ImageStoreSnapshot snapshot, string name, Digest working) =>
        disk.MayWrite && snapshot.NamesFor(working).Any() && !loaded.Contains(ContentRequest.Parse(name)!);

    [LoggerMessage(
        EventId = 1213, Level = LogLevel.Warning, Message = "Moved {Image} back to {Working}, because {Foreign} is for another platform")]
    private partial void LogRestored(string image, Digest foreign, Digest working);

    /// <summary>The images of one tag.</summary>
    /// <param name="Current">The one that it stands for.</param>
    /// <param name="Working">The last one that this node can run; null if there is none.</param>
    /// <param name="Foreign">The last one that has replaced <paramref name="Working"/>; null if none has.</param>
    private sealed record Tag(Digest Current, Digest? Working, Digest? Foreign);
}
