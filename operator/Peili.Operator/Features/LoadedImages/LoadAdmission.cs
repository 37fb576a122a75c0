using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Decides which names may be loaded, and which images fit into the budget.</summary>
/// <param name="mirrors">All RegistryMirrors that are not being deleted.</param>
/// <param name="systemImages">The images of agents, operator and sandboxes. Whoever replaces one of them is root on the nodes.</param>
internal sealed class LoadAdmission(IReadOnlyList<RegistryMirror> mirrors, IEnumerable<string> systemImages)
{
    private readonly HashSet<string> _reserved = systemImages.Select(ImageReference.ParseOrNull).OfType<ImageReference>()
        .Select(image => image.QualifiedRepository).ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Those of the RegistryMirrors that mirror, the lowest first.</summary>
    private readonly (LoadedImagesSpec Limits, decimal Bytes)[] _budgets =
    [
        .. mirrors.Where(mirror => mirror.Spec.Mode == MirrorMode.Mirror).Select(mirror => mirror.Spec.LoadedImages)
            .Select(limits => (Limits: limits, Bytes: limits.ParseMaxSize())).OrderBy(budget => budget.Bytes),
    ];

    public LoadRefusal? CheckName(ParsedImage image, bool isAdmitted)
    {
        if (image.IsReserved || _reserved.Contains(image.RepositoryInPod))
        {
            return new(LoadedImageReasons.NameReserved, $"{image.Repository} is reserved for Peili's own images or the sandbox image");
        }

        return _budgets.Any(budget => isAdmitted || image.IsAllowedBy(budget.Limits)) ? null : new(
            LoadedImageReasons.NameNotAllowed,
            $"No RegistryMirror is in the mode Mirror and has a prefix of {image.Repository} in spec.loadedImages.prefixes");
    }

    /// <summary>
    /// Checks a stored image against every RegistryMirror. One that has refused it must allow it itself: its deletion admits nothing.
    /// </summary>
    public LoadedAdmission Review(PlannedImage image)
    {
        var refusing = mirrors.Where(mirror => !image.Parsed!.IsAllowedBy(mirror.Spec.LoadedImages)).Select(mirror => mirror.Key.Name);
        var deleted = (image.Admission?.RefusedBy ?? []).Except(mirrors.Select(mirror => mirror.Key.Name), StringComparer.Ordinal);
        return new LoadedAdmission
        {
            Image = image.Name,
            Digest = image.Image.Spec.Content!.Digest,
            RefusedBy = [.. refusing.Concat(deleted).Order(StringComparer.Ordinal)],
        };
    }

    /// <summary>Checks an image with an allowed name against the lowest budget among its RegistryMirrors.</summary>
    /// <param name="image">The image.</param>
    /// <param name="total">The size of all images, with this one.</param>
    public LoadRefusal? CheckBudget(ParsedImage image, long total)
    {
        var budget = _budgets.First(budget => image.IsAllowedBy(budget.Limits));
        return total <= budget.Bytes ? null : new(
            LoadedImageReasons.OverBudget,
            $"The loaded images need {total} bytes, but spec.loadedImages.maxSize is {budget.Limits.MaxSize}. Unload images, or raise it");
    }
}
