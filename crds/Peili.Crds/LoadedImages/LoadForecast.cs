namespace Peili.Crds;

/// <summary>What a cluster will hold after a load, by the operator's rules. So the plugin can refuse before it sends a byte.</summary>
/// <param name="Names">The number of loaded names. The limit is <see cref="LoadedImageNames.MaxNames"/>.</param>
/// <param name="Bytes">The size that counts towards the budget.</param>
/// <param name="TooSmall">The RegistryMirrors whose <see cref="LoadedImagesSpec.MaxSize"/> would refuse one of the new images.</param>
public sealed record LoadForecast(int Names, long Bytes, IReadOnlyList<RegistryMirror> TooSmall)
{
    private const long Gibibyte = 1L << 30;

    /// <summary>A value for <see cref="LoadedImagesSpec.MaxSize"/> with a tenth to spare, such as <c>34Gi</c>.</summary>
    public string SuggestedMaxSize => $"{((Bytes + (Bytes / 10)) / Gibibyte) + 1}Gi";

    /// <summary>Computes the forecast.</summary>
    /// <param name="existing">All LoadedImages.</param>
    /// <param name="loading">The new content of each name that is to be loaded.</param>
    /// <param name="mirrors">All RegistryMirrors, with the prefixes that they will have.</param>
    public static LoadForecast Of(
        IReadOnlyList<LoadedImage> existing, IReadOnlyDictionary<string, LoadedContent> loading, IEnumerable<RegistryMirror> mirrors)
    {
        ArgumentNullException.ThrowIfNull(loading);
        var mirroring = mirrors.Where(mirror => mirror.Spec.Mode == MirrorMode.Mirror && mirror.Metadata.DeletionTimestamp is null)
            .Select(mirror => (Mirror: mirror, Prefixes: AllowedPrefixes.Of(mirror.Spec.LoadedImages))).ToList();
        var remaining = existing.Where(image => !loading.ContainsKey(image.Spec.Image)).ToList();
        var counted = remaining.Where(image => image.IsAdmitted() || IsAllowed(image.Spec.Image));

        var ledger = new BlobLedger();
        foreach (var content in counted.Select(image => image.Spec.Content).OfType<LoadedContent>().Concat(loading.Values))
        {
            ledger.Add(content);
        }

        var repositories = loading.Keys.Select(LoadedImageNames.RepositoryOf).ToList();
        var tooSmall = mirroring.Where(mirror => repositories.Exists(mirror.Prefixes.Allow)).Select(mirror => mirror.Mirror)
            .Where(mirror => ledger.Bytes > mirror.Spec.LoadedImages.ParseMaxSize());
        return new LoadForecast(remaining.Count + loading.Count, ledger.Bytes, [.. tooSmall]);

        bool IsAllowed(string name) =>
            LoadedImageNames.IsValid(name) && mirroring.Exists(mirror => mirror.Prefixes.Allow(LoadedImageNames.RepositoryOf(name)));
    }
}
