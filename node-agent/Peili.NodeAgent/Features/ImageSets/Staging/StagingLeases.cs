using Peili.AgentApi;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>The leases of staged images, one for each. They expire, so that an agent that never returns leaves nothing behind.</summary>
internal sealed class StagingLeases(AgentOptions options, INodeStore store, TimeProvider time)
{
    /// <summary>Bytes a second. At this rate, an image of any size is staged in one attempt.</summary>
    private const double MinRate = 1e6;

    /// <summary>A week. A manifest can claim any size.</summary>
    private const double MaxExtraSeconds = 7 * 24 * 3600;

    private static readonly TimeSpan s_renewalAge = TimeSpan.FromHours(1);

    /// <summary>The leases of an earlier process; null before the first sweep.</summary>
    private volatile List<string>? _inherited;

    /// <summary>True while leases of an earlier process remain. They keep its layers until the images are staged again.</summary>
    public bool HasInherited => _inherited?.Count > 0;

    /// <summary>Also true before the first sweep, if an earlier process has stored anything in containerd.</summary>
    public bool MayHaveInherited => _inherited is null ? LabelRecord.Read(options.StatePath) is not null : HasInherited;

    /// <summary>Returns the longest attempt for an image. Its lease is not renewed during one: the running write names it.</summary>
    public static TimeSpan MaxAttemptOf(ListedImage image) =>
        TimeSpan.FromHours(1) + TimeSpan.FromSeconds(Math.Clamp(image.Size / MinRate, 0, MaxExtraSeconds));

    /// <summary>Has the next sweep delete the leases of an earlier process. Returns true if there were any.</summary>
    public bool DropInherited()
    {
        var hadAny = HasInherited;
        _inherited = [];
        return hadAny;
    }

    /// <summary>Returns the image's lease, and creates it if necessary.</summary>
    public async Task<LeaseHold> AcquireAsync(ListedImage image, CancellationToken cancellationToken)
    {
        new LabelRecord(options.ContainerdSocket, options.ContainerdNamespace).Save(options.StatePath);

        // Recorded first, or a concurrent sweep would delete it.
        var id = image.Lease ??= Lease.NewStagingId();
        await store.CreateLeaseAsync(id, time.GetUtcNow() + LifetimeOf(image), cancellationToken);
        return new LeaseHold(store, id);
    }

    /// <summary>
    /// Deletes the leases that belong to no image and are not inherited. Renews those of the images. An image whose lease has
    /// disappeared is staged again.
    /// </summary>
    /// <param name="images">The listed images.</param>
    /// <param name="waitForCollection">True to return only after the disk space is free.</param>
    /// <param name="cancellationToken">Cancels the sweep.</param>
    public async Task SweepAsync(IReadOnlyList<ListedImage> images, bool waitForCollection, CancellationToken cancellationToken)
    {
        var leases = (await store.ListLeasesAsync(cancellationToken)).Where(lease => lease.IsForStaging)
            .ToDictionary(lease => lease.Id, StringComparer.Ordinal);
        var inherited = _inherited ??= ListUnowned();
        foreach (var image in images.Where(image => image.Attempt is null && image.Lease is not null))
        {
            if (!leases.TryGetValue(image.Lease!, out var lease))
            {
                image.DropLease();
                image.Result = image.Result.State == StagingState.Staged ? StagingResult.Staging : image.Result;
            }
            else if (time.GetUtcNow() - lease.CreatedAt >= s_renewalAge)
            {
                var successor = Lease.NewStagingId();
                await store.CreateLeaseAsync(successor, time.GetUtcNow() + LifetimeOf(image), cancellationToken);
                await store.CopyLeaseAsync(lease.Id, successor, cancellationToken);
                image.Lease = successor;
            }
        }

        var unowned = ListUnowned().Except(inherited, StringComparer.Ordinal).ToList();
        foreach (var id in unowned)
        {
            await store.DeleteLeaseAsync(id, waitForCollection && id == unowned[^1], cancellationToken);
        }

        List<string> ListUnowned() => [.. leases.Keys.Except(images.Select(image => image.Lease).OfType<string>(), StringComparer.Ordinal)];
    }

    /// <summary>A lease that is about to be renewed still outlasts a whole attempt, with time to spare.</summary>
    private static TimeSpan LifetimeOf(ListedImage image) => (2 * s_renewalAge) + MaxAttemptOf(image);
}
