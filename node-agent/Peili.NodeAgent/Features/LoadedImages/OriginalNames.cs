using Peili.Containerd.Pinning;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// Preserves the images that this node had under a name before that name was loaded, such as those that a distribution imports. The
/// backups are in containerd, so they survive the agent and its state. <see cref="LoadKeeper"/> makes one call at a time.
/// </summary>
internal sealed class OriginalNames(AgentOptions options, INodeStore store)
{
    /// <summary>True at the start, because an earlier process may have ended between two steps.</summary>
    private bool _isRestoreDue = true;

    /// <summary>Backs up the records of the names that a new list adds. Call it before that list applies.</summary>
    public async Task BackUpAsync(LoadList next, IEnumerable<string> earlierNames, CancellationToken cancellationToken)
    {
        var earlier = earlierNames.ToHashSet(StringComparer.Ordinal);
        foreach (var image in next.Images.Where(image => image.Entry.Resolves && !earlier.Contains(image.Name)))
        {
            // Only Peili serves its own domain. A new node may have pulled such a name before its first list.
            if (await store.FindImageAsync(image.Name, cancellationToken) is not { } original
                || (NamesWithoutRegistry.IsOwnDomain(image.Reference.Registry) && !original.IsPinned)
                || await HasBackupAsync(image.Name, cancellationToken))
            {
                continue;
            }

            // By this record, cleanup finds the backups without an agent.
            new LabelRecord(options.ContainerdSocket, options.ContainerdNamespace).Save(options.StatePath);
            _isRestoreDue = true;
            await store.PutImageAsync(OriginalRecords.ToBackup(original), cancellationToken);
        }
    }

    /// <summary>Removes an unloaded name, unless the node had it before.</summary>
    public async Task RemoveUnlessOriginalAsync(string name, CancellationToken cancellationToken)
    {
        if (await HasBackupAsync(name, cancellationToken))
        {
            _isRestoreDue = true;
        }
        else if (await store.FindImageAsync(name, cancellationToken) is { IsPinned: false })
        {
            // Peili never pins a name itself. A pinned one was imported later, or was loaded under an agent that made no backups.
            await store.RemoveImageAsync(name, cancellationToken);
        }
    }

    /// <summary>Restores the originals of all names that are not in the list, with their labels, and deletes their backups.</summary>
    public async Task RestoreAsync(LoadList list, CancellationToken cancellationToken)
    {
        if (!_isRestoreDue && list.Images.Count > 0)
        {
            return;
        }

        var listed = list.Images.Where(image => image.Entry.Resolves).Select(image => image.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var backup in await store.ListImagesAsync(OriginalRecords.Prefix, cancellationToken))
        {
            if (OriginalRecords.FromBackup(backup) is { } original && !listed.Contains(original.Name))
            {
                await store.PutImageAsync(original, cancellationToken);
                await store.RemoveImageAsync(backup.Name, cancellationToken);
            }
        }

        _isRestoreDue = false;
    }

    private async Task<bool> HasBackupAsync(string name, CancellationToken cancellationToken) =>
        await store.GetImageTargetAsync(OriginalRecords.BackupNameOf(name), cancellationToken) is not null;
}
