using Peili.AgentApi;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>Reports which of the images for new nodes this node can serve.</summary>
internal sealed class BootstrapStatus(BootstrapLayers layers) : IStatusSource
{
    public void AddEssentials(StatusReply status) => status.BootstrapImages.AddRange(layers.States);
}
