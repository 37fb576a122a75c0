using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Desired state of a LoadedImage.</summary>
public sealed record LoadedImageSpec
{
    /// <summary>The number of copies if none is given.</summary>
    public const int DefaultCopies = 2;

    /// <summary>The highest number of copies.</summary>
    public const int MaxCopies = 16;

    /// <summary>Name that pods use, with a registry and either a tag or a digest. The name of the object is derived from it.</summary>
    [Length(LoadedImageNames.MaxLength)]
    public string Image { get; init => field = value ?? ""; } = "";

    /// <summary>Number of nodes that keep a pinned copy. Between 1 and 16. Defaults to 2.</summary>
    [Range(1, MaxCopies)]
    public int Copies { get; init => field = value == 0 ? DefaultCopies : value; } = DefaultCopies;

    /// <summary>Image that the name resolves to. Unset until the first upload is complete.</summary>
    public LoadedContent? Content { get; init; }

    /// <summary>Upload in progress. The name keeps its content until the upload is complete.</summary>
    public LoadedUpload? Upload { get; init; }
}
