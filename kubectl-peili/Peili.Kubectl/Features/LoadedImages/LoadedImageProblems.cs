using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Overview;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Finds the loaded images whose spec is not met.</summary>
internal static class LoadedImageProblems
{
    private const int MaxListed = 5;

    public static async Task<FeatureStatus> ReadStatusAsync(StatusInputs inputs, CancellationToken cancellationToken)
    {
        var reading = inputs.Installation.ReadLoadedImagesAsync(cancellationToken);
        var loaded = await Allowed.OrNullAsync(reading, "the LoadedImages", inputs.Unread);
        if (loaded is null)
        {
            return new FeatureStatus([]);
        }

        var statuses = inputs.Mirrors.Select(mirror => mirror.Status).OfType<RegistryMirrorStatus>().ToList();
        var down = statuses.SelectMany(status => status.Outages.Concat(status.OutagesWithoutImages)).Select(outage => outage.Host).ToList();
        var hasOutages = statuses.Exists(status => status.Outages.Count > 0);
        var supply = await ImageSupply.ReadAsync(inputs.Installation, loaded, hasOutages, cancellationToken);
        var refused = RefusedImages.Find(inputs.Nodes).Select(image => image.Key);
        return new FeatureStatus([.. Find(loaded, inputs.Mirrors), .. supply.FindMissing(inputs.ImageSets, down, refused)])
        {
            ReplacesRegistry = supply.Replaces,
        };
    }

    /// <summary>Also reports the mode Inspect. If it holds everywhere, it is the one cause of whatever the images say.</summary>
    public static IEnumerable<Problem> Find(IReadOnlyList<LoadedImage> images, IReadOnlyList<RegistryMirror> mirrors)
    {
        var inspected = mirrors.Where(mirror => mirror.Spec.Mode == MirrorMode.Inspect).Select(mirror => mirror.Key.Name).ToList();
        if (images.Count == 0 || inspected.Count == 0)
        {
            return Find(images);
        }

        var isEverywhere = inspected.Count == mirrors.Count;
        var problem = new Problem(
            isEverywhere,
            $"Loaded images are neither served nor guarded against drains on the nodes of RegistryMirror {NameList.Join(inspected)}, "
            + "because its mode is Inspect. The pinned copies stay.",
            "Set spec.mode to Mirror before pods need these images on other nodes, and before you remove a node.");
        return isEverywhere ? [problem] : Find(images).Prepend(problem);
    }

    /// <summary>Lists the problems. One cause, such as a lost node, affects hundreds of images, so a few stand for each reason.</summary>
    public static IEnumerable<Problem> Find(IEnumerable<LoadedImage> images)
    {
        var affected = images.Where(image => ImagesTable.ShortfallOf(image) is not null)
            .OrderBy(image => image.Spec.Image, StringComparer.Ordinal);
        foreach (var same in affected.GroupBy(image => ImagesTable.ShortfallOf(image)!.Reason, StringComparer.Ordinal))
        {
            var problems = same.Select(image => Of(image)!).ToList();
            foreach (var problem in problems.Take(MaxListed))
            {
                yield return problem;
            }

            if (problems.Count > MaxListed)
            {
                var others = $"{problems.Count - MaxListed} more loaded images, {same.Key}: kubectl peili images lists them";
                yield return new Problem(problems.Exists(problem => problem.IsWrong), others, problems[0].Next);
            }
        }
    }

    /// <summary>Returns null for an image whose spec is met.</summary>
    public static Problem? Of(LoadedImage image)
    {
        if (ImagesTable.ShortfallOf(image) is not { } degraded)
        {
            return null;
        }

        var parts = degraded.Message.Split(LoadedImageStatus.RemedySeparator, 2);
        var remedy = parts.ElementAtOrDefault(1) ?? "";
        return new Problem(ImagesTable.HasProblem(image), $"Loaded image {image.Spec.Image}, {degraded.Reason}: {parts[0]}", remedy);
    }
}
