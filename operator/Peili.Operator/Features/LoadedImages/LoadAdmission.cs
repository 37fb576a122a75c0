using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Decides which names may be loaded, and which images fit into the budget.</summary>
/// <param name="limits">Those of all RegistryMirrors that mirror.</param>
/// <param name="systemImages">The images of agents, operator and sandboxes. Whoever replaces one of them is root on the nodes.</param>
internal sealed class LoadAdmission(IReadOnlyList<LoadedImagesSpec> limits, IEnumerable<string> systemImages)
{
    private readonly HashSet<string> _reserved = systemImages.Select(ImageReference.ParseOrNull).OfType<ImageReference>()
        .Select(image => image.QualifiedRepository).ToHashSet(StringComparer.OrdinalIgnoreCase);

    private readonly (LoadedImagesSpec Limits, decimal Bytes)[] _budgets =
        [.. limits.Select(limit => (Limits: limit, Bytes: limit.ParseMaxSize())).OrderBy(budget => budget.Bytes)];

    public LoadRefusal? CheckName(ParsedImage image)
    {
        if (image.IsReserved || _reserved.Contains(image.RepositoryInPod))
        {
            return new(LoadedImageReasons.NameReserved, $"{image.Repository} is reserved for Peili's own images or the sandbox image");
        }

        return limits.Any(image.IsAllowedBy) ? null : new(
            LoadedImageReasons.NameNotAllowed,
            $"No RegistryMirror is in the mode Mirror and has a prefix of {image.Repository} in spec.loadedImages.prefixes");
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
