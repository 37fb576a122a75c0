using System.Text.Json.Serialization.Metadata;
using Grpc.Core;
using Peili.AgentApi.Reports.LoadedImages;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>Reports the disk's room and the loaded images in use, by which the plugin chooses former digests to unload.</summary>
internal sealed class UsageEndpoint(
    INodeStore store, LoadedNames names, NodeDisk disk, IDiskGauge gauge, DiskTenants tenants, ILayerKeeper layers) : IOperationsRoutes
{
    public string Usage => $"{LoadRoutes.Room}, {LoadRoutes.Used}";

    public RequestDelegate? FindHandler(string? path) => path switch
    {
        LoadRoutes.Room => http => RespondAsync(http, ReadRoomAsync, LoadJson.Default.DiskRoom),
        LoadRoutes.Used => http => RespondAsync(http, ListUsedAsync, LoadJson.Default.StringArray),
        _ => null,
    };

    private static async Task RespondAsync<T>(HttpContext http, Func<CancellationToken, Task<T>> read, JsonTypeInfo<T> type)
    {
        T report;
        try
        {
            report = await read(http.RequestAborted);
        }
        catch (Exception failure) when (failure is IOException or RpcException or UnauthorizedAccessException)
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await http.Response.WriteAsync(failure.Message, http.RequestAborted);
            return;
        }

        await http.Response.WriteAsJsonAsync(report, type, cancellationToken: http.RequestAborted);
    }

    private async Task<DiskRoom> ReadRoomAsync(CancellationToken cancellationToken)
    {
        var collectable = await layers.CountCollectableAsync([], cancellationToken);
        var evictable = tenants().Sum(tenant => tenant.EvictableBytes);
        return new DiskRoom(
            Free: disk.ReadRoom(DiskUse.LoadedImages) + evictable,
            Max: disk.ReadRoom(DiskUse.LoadedImages, collectable) + evictable,
            DiskSize: gauge.ReadContentStore().Total);
    }

    private async Task<string[]> ListUsedAsync(CancellationToken cancellationToken)
    {
        await store.WaitForFirstListAsync(cancellationToken);
        var references = await store.ListContainerImagesAsync(cancellationToken);
        var snapshot = store.Snapshot;

        // An ID is the digest of a config, which several manifests and indexes may share.
        var sharing = references.Select(text => Digest.ParseOrNull(text)).OfType<Digest>().SelectMany(snapshot.ImagesOf);
        var targets = references.Concat(sharing).Where(snapshot.Targets.ContainsKey).Select(name => snapshot.Targets[name]).ToHashSet();
        var used = names.List.Images.Where(image => targets.Overlaps(image.Manifests));
        return [.. used.Select(image => image.Digest).Distinct().Select(digest => digest.ToString())];
    }
}
