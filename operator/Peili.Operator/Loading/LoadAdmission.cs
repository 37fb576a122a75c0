using Peili.Crds;
using Peili.Oci;
using Peili.Operator.Common;

namespace Peili.Operator.Loading;

/// <summary>Decides which names may be loaded, and which images fit into the budget.</summary>
/// <param name="limits">Those of all RegistryMirrors that mirror.</param>
/// <param name="systemImages">The images of agents, operator and sandboxes. Whoever replaces one of them is root on the nodes.</param>
internal sealed class LoadAdmission(IReadOnlyList<LoadedImagesSpec> limits, IEnumerable<string> systemImages)
{
    /// <summary>So many names, each with an upload, stay within the size of a request to an agent.</summary>
    public const int MaxNames = 200;

    private readonly HashSet<string> _reserved = systemImages.Select(ImageReference.ParseOrNull).OfType<ImageReference>()
        .Select(image => image.QualifiedRepository).ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Checks a valid name.</summary>
    public LoadRefusal? CheckName(string name)
    {
        var image = LoadedImageNames.Parse(name);
        var repository = image.QualifiedRepository;
        var domain = image.Registry;
        var isOwnDomain = $".{domain}".EndsWith(".peili.invalid", StringComparison.Ordinal) && domain != LoadedImageNames.DefaultDomain;

        // A pod may mean another repository by the same text, such as one below docker.io/library.
        var asInPod = ImageReference.ParseOrNull(name) ?? image;

        // The last parts also cover the images of nodes and upgrades that are yet to come.
        if (isOwnDomain || _reserved.Contains(asInPod.QualifiedRepository) || image.BaseName is "peili-agent" or "peili-operator" or "pause")
        {
            return new(LoadedImageReasons.NameReserved, $"{repository} is reserved for Peili's own images or the sandbox image");
        }

        return limits.Any(limit => LoadedImageNames.IsAllowed(limit.Prefixes, name))
            ? null
            : new(LoadedImageReasons.NameNotAllowed, $"No RegistryMirror has a prefix of {repository} in spec.loadedImages.prefixes");
    }

    /// <summary>
    /// Checks whether an image with an allowed name fits beside others. The lowest budget among its RegistryMirrors counts.
    /// </summary>
    public LoadRefusal? CheckBudget(string name, LoadedContent content, IEnumerable<LoadedContent> others)
    {
        var budget = limits.Where(limit => LoadedImageNames.IsAllowed(limit.Prefixes, name))
            .Select(limit => (Text: limit.MaxSize, Bytes: Quantity.TryParse(limit.MaxSize, out var bytes) ? bytes : 0))
            .MinBy(size => size.Bytes);
        var total = others.Append(content).DistinctBy(image => (image.Digest, image.Size)).Sum(image => image.Size);
        return total <= budget.Bytes ? null : new(
            LoadedImageReasons.OverBudget,
            $"The loaded images need {total} bytes, but spec.loadedImages.maxSize is {budget.Text}. Unload images, or raise it");
    }
}
