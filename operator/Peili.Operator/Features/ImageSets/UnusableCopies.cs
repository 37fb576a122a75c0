using Peili.Crds;
using Peili.Oci;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Finds the copies that a set counts, but that would start no pod in an outage.</summary>
internal static class UnusableCopies
{
    /// <summary>Returns the reason and a message with the remedy; null if all copies are usable.</summary>
    public static (string Reason, string Message)? Find(SetObservation seen) => FindRenamed(seen) ?? FindUnmirrored(seen);

    /// <summary>The name of a workload's image is from a real pod, so it has passed admission already.</summary>
    private static (string, string)? FindRenamed(SetObservation seen)
    {
        var renamed = seen.Images.FirstOrDefault(image => image is { Workload.Length: > 0, AdmittedAs.Length: > 0 }
            && seen.RunSince.ContainsKey(image.Name)
            && ImageReference.Normalize(image.Name) != ImageReference.Normalize(image.AdmittedAs));
        return renamed is null
            ? null
            : (ImageSetReasons.CopiesRenamed, $"{renamed.Workload} runs {renamed.Name}, but admission makes the set copy "
                + $"{renamed.AdmittedAs}. Restart the workload if it is older than that policy. "
                + "Otherwise exempt the operator's namespace, and create the set again.");
    }

    /// <summary>Without <c>copies</c> every node has the image itself, and needs no mirror.</summary>
    private static (string, string)? FindUnmirrored(SetObservation seen)
    {
        var restricted = seen.Mirrors.Where(mirror => seen.Set.Spec.Copies > 0
            && mirror.Spec.Registries.Count + mirror.Spec.Filters.Count > 0
            && seen.Nodes.Any(node => node.Mirror == mirror.Key.Name) && RegistryMirrorValidation.Validate(mirror).Count == 0);
        foreach (var mirror in restricted.OrderBy(mirror => mirror.Key.Name, StringComparer.Ordinal))
        {
            if (ListExcluded(seen, mirror.Spec) is [_, ..] excluded)
            {
                return (ImageSetReasons.CopiesNotMirrored, $"RegistryMirror {mirror.Key.Name} excludes {Names.Of(excluded)}, so no node "
                    + "can pull these copies. Change its spec.registries or spec.filters, or take the images out of the set.");
            }
        }

        return null;
    }

    private static string[] ListExcluded(SetObservation seen, RegistryMirrorSpec mirror)
    {
        var excluded =
            from image in seen.Images
            let name = ImageReference.ParseOrNull(ImageReferences.Of(image))
            where name is not null && MirrorScope.FindRemedy(mirror, name, image.Digest) is not null
            select name.ToString();
        return [.. excluded.Distinct(StringComparer.Ordinal)];
    }
}
