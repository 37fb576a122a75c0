using Peili.Containerd;
using Peili.Hosting;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// Makes the grants of single images when they appear in containerd. An import has to be recorded then, because every later pull adds
/// the label by whose absence it is told.
/// </summary>
internal sealed class ImageGrantKeeper(
    ImageStoreWatcher watcher,
    ContainerdClient containerd,
    RegistryPolicy policy,
    NamesWithoutRegistry loaded,
    ClusterOverlay overlay,
    GrantStore store,
    GrantUpdates updates,
    AwaitedImages awaited,
    TimeProvider time,
    FailureTable failures)
{
    /// <summary>Follows containerd's images until <paramref name="cancellationToken"/> fires.</summary>
    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        await overlay.WaitForStartAsync(cancellationToken);
        await store.Loaded.WaitAsync(cancellationToken);
        var earlier = ImageStoreSnapshot.Empty;
        await foreach (var snapshot in watcher.WatchAsync(cancellationToken))
        {
            foreach (var name in snapshot.FindChangedImages(earlier))
            {
                if (ContentRequest.Parse(name) is { Registry: not null } image && snapshot.TryResolve(name, out var target)
                    && policy.Allows(name, target) && !loaded.HasNoRegistry(image))
                {
                    await TryRecordAsync(name, image, target, cancellationToken);
                }
            }

            earlier = snapshot;
        }
    }

    /// <summary>A defect in one image must not stop the agent, which mirrors without grants too.</summary>
    private async Task TryRecordAsync(string name, ContentRequest image, Digest target, CancellationToken cancellationToken)
    {
        try
        {
            await awaited.OnArrivalAsync(image, target, cancellationToken);
            var repository = image.QualifiedRepository;
            if (!store.Get(repository).IsImported(target) && await ImportedImage.IsImportAsync(containerd, name, target, cancellationToken))
            {
                var now = time.GetUtcNow();
                var imported = GrantedImages.Describe(image.At(target).Path, target, now);
                await updates.ApplyAsync(repository, list => list.WithImport(imported, now), cancellationToken);
            }
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            failures.RecordOnce(GrantKeeper.JobName, name, exception);
        }
    }
}
