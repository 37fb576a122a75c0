using Peili.Crds;
using Peili.Kubectl.Common.Api;

namespace Peili.Kubectl.Status.Overview;

/// <summary>The objects that the status has read before it asks the features.</summary>
/// <param name="Installation">The installation, for further requests.</param>
/// <param name="Mirrors">All RegistryMirrors.</param>
/// <param name="ImageSets">All ImageSets.</param>
/// <param name="Nodes">All NodeMirrorStatuses.</param>
/// <param name="Unread">Collects what the user may not read.</param>
internal sealed record StatusInputs(
    Installation Installation,
    IReadOnlyList<RegistryMirror> Mirrors,
    IReadOnlyList<ImageSet> ImageSets,
    IReadOnlyList<NodeMirrorStatus> Nodes,
    List<string> Unread);
