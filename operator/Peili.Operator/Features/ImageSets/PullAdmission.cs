using Peili.Crds;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Follows what pull pods were admitted with. Policies replace tags by digests or registries by mirrors, in these pods as in those of
/// users, and then a node has the image under that name alone.
/// </summary>
internal static class PullAdmission
{
    /// <summary>
    /// Returns the pods to read, with their pulled images. A pod is read once: when its node does not have an image under the known name,
    /// or when it may have been given another digest.
    /// </summary>
    public static IEnumerable<(Pod Pod, string[] Images)> ToRead(SetObservation seen, PullHistory history) =>
        from pod in seen.Pods
        let node = PullPod.NodeOf(pod)
        where pod.Metadata.DeletionTimestamp is null && history.ProgressOf(pod) is not ({ IsAdmissionRead: true } or { IsFinished: true })
        let results = seen.ResultsOf(pod)
        where results.All(result => result.IsSettled)
        let pulled = results.Where(result => result.IsPulled && !KeepsItsImage(seen, node, seen.PositionOf(result.Image)))
            .Select(result => result.Image).ToArray()
        where pulled.Select(seen.PositionOf).Any(image => seen.Images[image].AdmittedAs.Length > 0 || seen.DigestOn(node, image) is null)
        select (pod, pulled);

    /// <summary>Takes <see cref="SetObservation.Admissions"/> into the images and the history.</summary>
    public static SetObservation Apply(SetObservation seen, PullHistory history)
    {
        ImageStatus[] images = [.. seen.Images];
        foreach (var (node, admissions) in seen.Admissions)
        {
            history.Pods[node] = history.Pods[node] with { IsAdmissionRead = true };
            foreach (var (image, reference) in admissions.Select(each => (seen.PositionOf(each.Image), each.AdmittedAs)))
            {
                if (reference != images[image].AdmittedAs)
                {
                    // Its node has yet to be asked for that name.
                    images[image] = images[image] with { AdmittedAs = reference };
                    history.Pods[node] = history.Pods[node] with { SettledAt = null };
                }
            }
        }

        return seen with { Images = images };
    }

    /// <summary>Such a node may have pulled by digest, which says nothing about the name that other pods get.</summary>
    private static bool KeepsItsImage(SetObservation seen, string node, int image) =>
        !seen.MayMove(image) && seen.DigestOn(node, image) is not null;
}
