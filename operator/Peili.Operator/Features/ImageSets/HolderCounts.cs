using Peili.AgentApi;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.ImageSets;

/// <summary>The nodes of a set that have an image, counted.</summary>
/// <param name="All">All of them.</param>
/// <param name="Copies">Those with every layer.</param>
/// <param name="Filling">Those whose agent is fetching missing layers.</param>
/// <param name="Size">The largest compressed size on any of them, in bytes.</param>
internal readonly record struct HolderCounts(int All, int Copies, int Filling, long Size)
{
    public HolderCounts Add(HeldImage held) => new(
        All + 1,
        Copies + (held.Layers is LayerState.Complete or LayerState.OtherPlatform ? 1 : 0),
        Filling + (held.Layers == LayerState.Filling ? 1 : 0),
        Math.Max(Size, held.Size));
}
