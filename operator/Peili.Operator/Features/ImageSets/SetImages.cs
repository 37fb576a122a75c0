using Peili.Crds;
using Peili.Operator.Features.ImageSets.Workloads;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Finds the images of an ImageSet: those that it lists, and then those of its workloads.</summary>
internal static class SetImages
{
    /// <summary>The reason of a workload's image that no pod of a selected workload has run yet.</summary>
    public const string AwaitingPod = "AwaitingPod";

    public const string TooManyImages = "TooManyImages";

    /// <summary>Of all references together. The status must stay within the size that the API server stores.</summary>
    private const int MaxCharacters = 200_000;

    /// <summary>Returns the images with their state, as the last reconcile has left them.</summary>
    public static ImageStatus[] Of(ImageSet set)
    {
        var before = (set.Status?.Images ?? []).DistinctBy(image => image.Name, StringComparer.Ordinal)
            .ToDictionary(image => image.Name, StringComparer.Ordinal);
        var listed = set.Spec.Images.Select(name => before.GetValueOrDefault(name) switch
        {
            null => new ImageStatus { Name = name },
            { Workload.Length: > 0 } image => image with { Workload = "", Reason = "", Message = "" },
            var image => image,
        });
        var selected = set.Spec.Workloads is null ? [] : before.Values.Where(image => image.Workload.Length > 0);
        return [.. listed.Concat(selected).DistinctBy(image => image.Name, StringComparer.Ordinal)];
    }

    /// <summary>Returns the images for the workloads as they are now, and the reason if some are missing.</summary>
    public static (ImageStatus[] Images, (string Reason, string Message)? Problem) Of(ImageSet set, SelectedWorkloads workloads)
    {
        var before = Of(set);
        var earlier = before.Where(image => image.Digest.Length > 0)
            .ToLookup(image => image.Workload, image => image.Name, StringComparer.Ordinal);
        var users = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var (kind, workload) in workloads.Items)
        {
            var name = $"{kind} {workload.Key}";
            foreach (var image in ImagesOf(workload, workloads.PodImagesOf(kind, workload), earlier[name]))
            {
                (users.GetValueOrDefault(image) ?? (users[image] = [])).Add(name);
            }
        }

        // Known images go first, so that new ones do not displace them.
        var known = before.Select(image => image.Workload.Length == 0 ? image
            : users.TryGetValue(image.Name, out var names)
                ? names.Contains(image.Workload, StringComparer.Ordinal) ? image : image with { Workload = First(names) }
            : workloads.Problem is not null ? image
            : null).OfType<ImageStatus>();
        var added = users.Keys.Except(before.Select(image => image.Name), StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .Select(name => new ImageStatus { Name = name, Workload = First(users[name]) });
        ImageStatus[] all = [.. known, .. added];
        var characters = 0;
        ImageStatus[] images = [.. all.Take(ImageSetSpec.MaxImages)
            .TakeWhile(image => (characters += image.Name.Length) <= MaxCharacters || image.Workload.Length == 0)];
        (string, string)? excess = images.Length == all.Length ? null
            : (TooManyImages, $"The set has room for {images.Length} of {all.Length} images. {all[images.Length].Name} is the first "
                + "that is left out. Divide the workloads among several ImageSets.");
        return (images, workloads.Problem ?? excess);

        static string First(List<string> names) => names.Min(StringComparer.Ordinal)!;
    }

    /// <summary>
    /// The images of a workload's pods, and those of its template that admission has not renamed. What it ran before stays during a
    /// rollout, and while it has no pod: the next one will probably get the same sidecars.
    /// </summary>
    private static IEnumerable<string> ImagesOf(Workload workload, IReadOnlyList<PodImage> ofPods, IEnumerable<string> earlier)
    {
        var admitted = ofPods.Select(image => image.Reference).ToList();
        if (workload.IsRolling || admitted.Count == 0)
        {
            admitted.AddRange(earlier);
        }

        var unseen = workload.Images.Where(image =>
            !admitted.Contains(image, StringComparer.Ordinal) && !admitted.Exists(other => ImageReferences.IsRewritten(image, other)));
        return admitted.Concat(unseen);
    }
}
