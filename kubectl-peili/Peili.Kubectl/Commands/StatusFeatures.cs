using Peili.Kubectl.Features.ImageSets;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Status.Overview;

namespace Peili.Kubectl.Commands;

/// <summary>The features that report in <c>status</c> and in the support archive.</summary>
internal static class StatusFeatures
{
    public static IReadOnlyList<ReadFeatureStatus> All { get; } = [ImageSetProblems.ReadStatusAsync, LoadedImageProblems.ReadStatusAsync];
}
