using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>
/// Images that an ImageSet keeps although their registry has deleted them; the operator names them. The cluster serves them as in an
/// outage, as long as the registry answers 404. Every other answer counts.
/// </summary>
internal sealed class KeptImages(ResolutionPolicy policy, RegistryHealth health)
{
    private volatile HashSet<string> _names = [];
    private volatile HashSet<string> _watched = [];

    /// <summary>Replaces the images. Names are containerd's.</summary>
    /// <param name="names">The images that are kept.</param>
    /// <param name="watched">All images of ImageSets.</param>
    public void Set(IEnumerable<string> names, IEnumerable<string> watched) =>
        (_names, _watched) = (names.ToHashSet(StringComparer.Ordinal), watched.ToHashSet(StringComparer.Ordinal));

    /// <summary>Returns true if the operator takes "not found" for this image to mean that the registry has deleted it.</summary>
    public bool IsWatched(ContentRequest question) => _watched.Contains(question.QualifiedName);

    /// <summary>Returns true if the cluster serves an image for which the registry answers 404.</summary>
    public bool MayServe(ContentRequest question) =>
        _names.Contains(question.QualifiedName) && policy.NodesResolve(RegistryVerdict.DeletedKeptImage, question);

    /// <summary>Returns true if the cluster serves an image now.</summary>
    public async Task<bool> AreServedAsync(ContentRequest question, CancellationToken cancellationToken) =>
        MayServe(question) && await health.IsMissingAsync(question.Registry!, question.Path, cancellationToken);
}
