using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>A loaded image of which this node is to keep a copy.</summary>
internal sealed class WantedCopy(LoadedImage image) : WantedImage(new Backoff(TimeSpan.FromMilliseconds(125), TimeSpan.FromSeconds(30)))
{
    /// <summary>Its entry in the last list.</summary>
    public LoadedImage Image { get; set; } = image;

    /// <summary>The timestamp of the first attempt that found no source; null if there was none.</summary>
    public long? FirstMissAt { get; set; }
}
