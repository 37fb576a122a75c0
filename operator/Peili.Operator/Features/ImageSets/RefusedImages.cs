using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Names the images that their registry refuses to a set, with the remedy.</summary>
internal static class RefusedImages
{
    /// <summary>Returns null if there are none.</summary>
    public static string? Describe(SetObservation seen)
    {
        var images = seen.Images.Index().ToLookup(image => IsDeletedOrHidden(seen, image.Index), image => image.Item);
        string[] denied = [.. images[false].Where(image => image.Reason == PullResult.PullDenied).Select(image => image.Name)];
        string[] notFound = [.. images[true].Select(image => image.Name)];
        var sentences = new List<string>();
        if (denied.Length > 0)
        {
            sentences.Add($"The credentials of the set cannot pull {Names.Of(denied)}; status.images has the errors. "
                + "Add a Secret to spec.imagePullSecrets.");
        }

        if (notFound.Length > 0)
        {
            sentences.Add($"Nodes have {Names.Of(notFound)}, but the registry responds with 404. Either it has deleted the image, or it "
                + "hides the image from the credentials of the set. For a hidden image, add a Secret to spec.imagePullSecrets. "
                + "To copy a deleted image, set spec.allowUnverified. Then every pod can pull it without a pull secret, even if it is "
                + "only hidden, and pods on the set's nodes can use all images of the set.");
        }

        return sentences.Count == 0 ? null : string.Join(' ', sentences);
    }

    /// <summary>Returns true if nodes have an image, and the set got 404 for it before the registry accepted its credentials.</summary>
    public static bool IsDeletedOrHidden(SetObservation seen, int position)
    {
        var image = seen.Images[position];
        var lastPull = new PullResult(image.Name, IsPulled: false, image.Reason, image.Message);
        return lastPull.IsNotFound && !seen.IsPermitted(position) && seen.MostHeld(position) is not null;
    }
}
