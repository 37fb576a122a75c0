using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>The images that only their registry may resolve for this node, also in an outage. Thread-safe.</summary>
internal sealed class RegistryOnlyImages(AgentOptions options)
{
    private volatile HashSet<string> _names = [];

    /// <summary>Replaces the images. Names are containerd's.</summary>
    public void Set(IEnumerable<string> names) => _names = names.ToHashSet(StringComparer.Ordinal);

    /// <summary>Returns true if the nodes must not resolve an image. Where they resolve all images, there may be no registry.</summary>
    public bool Contains(ContentRequest question) => options.ResolveTags != TagResolution.Always && _names.Contains(question.QualifiedName);
}
