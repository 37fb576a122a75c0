using Peili.Crds;

namespace Peili.Operator.Loading;

/// <summary>The decisions about one LoadedImage.</summary>
internal sealed class PlannedImage(LoadedImage image)
{
    public LoadedImage Image => image;

    public string Name => image.Spec.Image;

    /// <summary>False if its spec cannot be sent to agents.</summary>
    public bool IsListed { get; set; }

    /// <summary>True if agents may resolve its name.</summary>
    public bool IsAllowed { get; set; }

    /// <summary>Why its content gets no new copies.</summary>
    public LoadRefusal? Refusal { get; set; }

    public IReadOnlyList<LoadNode> Keepers { get; set; } = [];

    public LoadRefusal? UploadRefusal { get; set; }

    public LoadNode? UploadNode { get; set; }
}
