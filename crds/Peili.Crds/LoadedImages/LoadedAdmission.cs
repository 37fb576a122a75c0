using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>The operator's check of a stored image against spec.loadedImages of the RegistryMirrors.</summary>
public sealed record LoadedAdmission
{
    private const int MaxMirrors = 64;

    /// <summary>Name that was checked.</summary>
    [Length(LoadedImageNames.MaxLength)]
    public string Image { get; init => field = value ?? ""; } = "";

    /// <summary>Digest that was checked.</summary>
    [Length(71)]
    public string Digest { get; init => field = value ?? ""; } = "";

    /// <summary>
    /// RegistryMirrors that have not allowed the name since the image was stored, also deleted ones. Without any, the image is admitted.
    /// At most 64.
    /// </summary>
    [Items(MaxMirrors)]
    [Length(253)]
    public IReadOnlyList<string> RefusedBy { get; init => field = Bounded.List(value, MaxMirrors); } = [];

    /// <summary>Returns true if this is the check of the spec's name and content.</summary>
    public bool IsAbout(LoadedImageSpec spec) => Image == spec?.Image && Digest == spec.Content?.Digest;

    /// <summary>Returns true if the spec's image stays in every pool, whatever spec.loadedImages of the RegistryMirrors becomes.</summary>
    public bool Admits(LoadedImageSpec spec) => IsAbout(spec) && RefusedBy.Count == 0;
}
