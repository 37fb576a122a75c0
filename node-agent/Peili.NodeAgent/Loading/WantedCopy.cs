using Peili.NodeAgent.LoadedImages;
using Peili.NodeAgent.Placing;

namespace Peili.NodeAgent.Loading;

/// <summary>A loaded image of which this node is to keep a copy.</summary>
internal sealed class WantedCopy(LoadedImage image) : WantedImage(new Backoff(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30)))
{
    /// <summary>Its entry in the last list.</summary>
    public LoadedImage Image { get; set; } = image;
}
