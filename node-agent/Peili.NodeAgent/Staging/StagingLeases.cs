using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Layers;

namespace Peili.NodeAgent.Staging;

/// <summary>The leases of staged images, one for each. They expire, so that an agent that never returns leaves nothing behind.</summary>
internal sealed class StagingLeases(AgentOptions options, ContainerdClient containerd, TimeProvider time)
{
    /// <summary>Bytes a second. At this rate, an image of any size is staged in one attempt.</summary>
    private const double MinRate = 1e6;

    /// <summary>A week. A manifest can claim any size.</summary>
    private const double MaxExtraSeconds = 7 * 24 * 3600;

    private static readonly TimeSpan s_renewalAge = TimeSpan.FromHours(1);

    public LeaseClient Client { get; } = new(containerd);

    /// <summary>Returns the longest attempt for an image. Its lease is not renewed during one: the running write names it.</summary>
    public static TimeSpan MaxAttemptOf(ListedImage image) =>
        TimeSpan.FromHours(1) + TimeSpan.FromSeconds(Math.Clamp(image.Size / MinRate, 0, MaxExtraSeconds));

    /// <summary>Returns the image's lease, and creates it if necessary.</summary>
    public async Task<string> AcquireAsync(ListedImage image, CancellationToken cancellationToken)
    {
        new LabelRecord(options.ContainerdSocket, options.ContainerdNamespace).Save(options.StatePath);

        // Recorded first, or a concurrent sweep would delete it.
        var id = image.Lease ??= Lease.NewStagingId();
        await Client.CreateAsync(id, time.GetUtcNow() + LifetimeOf(image), cancellationToken);
        return id;
    }

    /// <summary>
    /// Deletes the leases that belong to no image, such as those of an earlier process. Renews the others. An image whose lease has
    /// disappeared is staged again.
    /// </summary>
    /// <param name="images">The listed images.</param>
    /// <param name="inWork">The image of the running attempt; null if there is none.</param>
    /// <param name="waitForCollection">True to return only after the disk space is free.</param>
    /// <param name="cancellationToken">Cancels the sweep.</param>
    public async Task SweepAsync(
        IReadOnlyList<ListedImage> images, ListedImage? inWork, bool waitForCollection, CancellationToken cancellationToken)
    {
        var leases = (await Client.ListAsync(cancellationToken)).Where(lease => lease.IsForStaging)
            .ToDictionary(lease => lease.Id, StringComparer.Ordinal);
        foreach (var image in images.Where(image => image != inWork && image.Lease is not null))
        {
            if (!leases.TryGetValue(image.Lease!, out var lease))
            {
                image.DropLease();
                image.Result = image.Result.State == StagingState.Staged ? StagingResult.Staging : image.Result;
            }
            else if (time.GetUtcNow() - lease.CreatedAt >= s_renewalAge)
            {
                var successor = Lease.NewStagingId();
                await Client.CreateAsync(successor, time.GetUtcNow() + LifetimeOf(image), cancellationToken);
                await Client.CopyAsync(lease.Id, successor, cancellationToken);
                image.Lease = successor;
            }
        }

        var owned = images.Append(inWork).Select(image => image?.Lease).OfType<string>();
        var unowned = leases.Keys.Except(owned, StringComparer.Ordinal).ToList();
        foreach (var id in unowned)
        {
            await Client.DeleteAsync(id, waitForCollection && id == unowned[^1], cancellationToken);
        }
    }

    /// <summary>A lease that is about to be renewed still outlasts a whole attempt, with time to spare.</summary>
    private static TimeSpan LifetimeOf(ListedImage image) => (2 * s_renewalAge) + MaxAttemptOf(image);
}
