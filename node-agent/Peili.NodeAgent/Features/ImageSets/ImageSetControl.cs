using Peili.AgentApi;
using Peili.NodeAgent.Features.ImageSets.Staging;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>Takes the operator's lists of images, and reports on them in the node's status.</summary>
internal sealed class ImageSetControl(WatchedImages images, InventoryReport inventory, ImageStager stager, RegistryOnlyImages registryOnly)
    : IStatusSource
{
    public ControlMethod WatchMethod =>
        ControlMethod.Create(AgentMethods.Watch, AgentMethods.MaxWatchRequest, WatchRequest.Parser, images.Watch);

    public ControlMethod StageMethod => ControlMethod.Create(AgentMethods.Stage, AgentMethods.MaxWatchRequest, StageRequest.Parser, Stage);

    public ReleaseStep ReleaseStep => new("the leases of staged images", stager.ReleaseAllAsync);

    public void AddEssentials(StatusReply status)
    {
        status.Staging = stager.Report();
        images.Report(status);
    }

    public void AddDetails(StatusRequest request, StatusReply status)
    {
        images.ReportPartialVersion(status);
        status.Inventory = inventory.Answer(request);
    }

    public bool TryAnnounce() => inventory.TryAnnounce();

    private StageReply Stage(StageRequest request)
    {
        registryOnly.Set(request.RegistryOnly.Select(ImageReference.Normalize));
        return stager.Stage(request);
    }
}
