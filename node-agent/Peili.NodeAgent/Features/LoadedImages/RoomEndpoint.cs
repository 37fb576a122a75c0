using Peili.AgentApi.Reports.LoadedImages;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>Reports the disk's room, by which the plugin chooses former digests to unload.</summary>
internal sealed class RoomEndpoint(NodeDisk disk, IDiskGauge gauge) : IOperationsRoutes
{
    public string Usage => LoadRoutes.Room;

    public RequestDelegate? FindHandler(string? path) => path == LoadRoutes.Room ? RespondAsync : null;

    private async Task RespondAsync(HttpContext http)
    {
        DiskRoom room;
        try
        {
            room = new DiskRoom(disk.ReadRoomForLoading(), gauge.ReadContentStore().Total);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await http.Response.WriteAsync(failure.Message, http.RequestAborted);
            return;
        }

        await http.Response.WriteAsJsonAsync(room, LoadJson.Default.DiskRoom, cancellationToken: http.RequestAborted);
    }
}
