using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Containerd.Api;

namespace Peili.Containerd.Unpacking;

/// <summary>Manages containerd's leases. All methods throw <see cref="RpcException"/> if containerd fails.</summary>
public sealed class LeaseClient(ContainerdClient client)
{
    private const string ExpiryLabel = "containerd.io/gc.expire";

    private readonly Leases.LeasesClient _leases = new(client.Calls);

    /// <summary>Lists the leases of all clients.</summary>
    public async Task<IReadOnlyList<Lease>> ListAsync(CancellationToken cancellationToken)
    {
        var response = await _leases.ListAsync(new Empty(), client.SlowCall(lease: null, cancellationToken));
        return [.. response.Leases.Select(lease =>
            new Lease(lease.Id, lease.CreatedAt?.ToDateTimeOffset() ?? default, lease.Labels.ContainsKey(ExpiryLabel)))];
    }

    /// <summary>Returns true if a lease holds a blob or a snapshot; false if it holds only unfinished writes, or is gone.</summary>
    public async Task<bool> HoldsContentAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            var response = await _leases.ListResourcesAsync(new LeaseRequest { Id = id }, client.SlowCall(lease: null, cancellationToken));
            return response.Resources.Any(resource => resource.Type != "ingests");
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Creates a lease, unless it exists. The first garbage collection after its expiry deletes it.</summary>
    public async Task CreateAsync(string id, DateTimeOffset expiry, CancellationToken cancellationToken)
    {
        var request = new LeaseRequest { Id = id };
        request.Labels[ExpiryLabel] = expiry.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        try
        {
            await _leases.CreateAsync(request, client.SlowCall(lease: null, cancellationToken));
        }
        catch (RpcException exists) when (exists.StatusCode == StatusCode.AlreadyExists)
        {
            // An earlier attempt created it.
        }
    }

    /// <summary>Deletes a lease, if it exists.</summary>
    /// <param name="id">The lease.</param>
    /// <param name="waitForCollection">True to return only after the garbage collection has freed the disk space.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task DeleteAsync(string id, bool waitForCollection, CancellationToken cancellationToken)
    {
        try
        {
            var request = new LeaseRequest { Id = id, Sync = waitForCollection };
            await _leases.DeleteAsync(request, client.SlowCall(lease: null, cancellationToken));
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            // It has expired.
        }
    }

    /// <summary>Deletes all leases that hold staged images, and returns their number.</summary>
    public async Task<int> DeleteStagingLeasesAsync(CancellationToken cancellationToken)
    {
        var leases = (await ListAsync(cancellationToken)).Where(lease => lease.IsForStaging).ToList();
        foreach (var lease in leases)
        {
            await DeleteAsync(lease.Id, waitForCollection: lease == leases[^1], cancellationToken);
        }

        return leases.Count;
    }

    /// <summary>Adds a blob to a lease. The blob need not exist yet.</summary>
    public Task AddBlobAsync(string id, Digest blob, CancellationToken cancellationToken) =>
        AddAsync(id, new Resource { Id = blob.ToString(), Type = "content" }, cancellationToken);

    /// <summary>Adds a snapshot to a lease, and with it all its parents. The snapshot need not exist yet.</summary>
    public Task AddSnapshotAsync(string id, string snapshotter, Digest chainId, CancellationToken cancellationToken) =>
        AddAsync(id, new Resource { Id = chainId.ToString(), Type = $"snapshots/{snapshotter}" }, cancellationToken);

    /// <summary>Adds everything in one lease to another. containerd cannot extend a lease, so this renews one.</summary>
    public async Task CopyAsync(string from, string to, CancellationToken cancellationToken)
    {
        var response = await _leases.ListResourcesAsync(new LeaseRequest { Id = from }, client.SlowCall(lease: null, cancellationToken));
        foreach (var resource in response.Resources)
        {
            await AddAsync(to, resource, cancellationToken);
        }
    }

    private async Task AddAsync(string id, Resource resource, CancellationToken cancellationToken) => await _leases.AddResourceAsync(
        new AddResourceRequest { Id = id, Resource = resource }, client.SlowCall(lease: null, cancellationToken));
}
