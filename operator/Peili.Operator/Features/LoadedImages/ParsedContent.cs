using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>The content or the upload of a LoadedImage, with its platforms in their normal form.</summary>
internal sealed class ParsedContent(LoadedContent spec)
{
    private readonly Platform[] _platforms = [.. spec.Platforms.Select(Platform.ParseOrNull).OfType<Platform>()];

    public LoadedContent Spec => spec;

    public string Digest => spec.Digest;

    /// <summary>Returns true if containerd pulls it on a node of this platform. It pulls no higher variant, such as amd64/v3.</summary>
    public bool RunsOn(Platform platform) => _platforms.Contains(platform);
}
