using Peili.Crds;
using Peili.Operator.Workloads;

namespace Peili.Operator.Images;

/// <summary>Finds the images of an ImageSet: those that it lists, and then those of its workloads.</summary>
internal static class SetImages
{
    /// <summary>The reason of a workload's image that no node has had yet.</summary>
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
            { Workload.Length: > 0 } image => image with { Workload = "", PulledAt = null, Reason = "", Message = "" },
            var image => image,
        });
        var selected = set.Spec.Workloads is null ? [] : before.Values.Where(image => image.Workload.Length > 0);
        return [.. listed.Concat(selected).DistinctBy(image => image.Name, StringComparer.Ordinal)];
    }

    /// <summary>Returns the images for the workloads as they are now, and the reason if some are missing.</summary>
    public static (ImageStatus[] Images, (string Reason, string Message)? Problem) Of(ImageSet set, SelectedWorkloads workloads)
    {
        var users = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        var rolling = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (kind, workload) in workloads.Items)
        {
            var name = $"{kind} {workload.Key}";
            foreach (var image in workload.Images)
            {
                (users.GetValueOrDefault(image) ?? (users[image] = [])).Add(name);
            }

            if (workload.IsRolling)
            {
                rolling.Add(name);
            }
        }

        // Known images go first, so that new ones do not displace them. Pods of a rollout still run the image that its template has lost.
        var before = Of(set);
        var known = before.Select(image => image.Workload.Length == 0 ? image
            : users.TryGetValue(image.Name, out var names)
                ? names.Contains(image.Workload, StringComparer.Ordinal) ? image : image with { Workload = First(names) }
            : workloads.Problem is not null || (image.Digest.Length > 0 && rolling.Contains(image.Workload)) ? image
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
}
