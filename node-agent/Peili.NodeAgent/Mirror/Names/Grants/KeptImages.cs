using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// Images that an ImageSet keeps although their registry has deleted them; the operator names them. The cluster serves them as in an
/// outage, as long as the registry answers 404. Every other answer counts.
/// </summary>
internal sealed class KeptImages
{
    private volatile HashSet<string> _names = [];
    private volatile ContentRequest[] _images = [];
    private volatile HashSet<string> _unverified = [];
    private volatile HashSet<string> _watched = [];

    /// <summary>Called with an image that the registry did not have for a pull, and with whether it is watched.</summary>
    public Action<string, bool>? NotFound { get; set; }

    /// <summary>The registries of the images that are kept.</summary>
    public IEnumerable<string> Registries => _images.Select(image => image.Registry).OfType<string>();

    /// <summary>Replaces the images. Names are containerd's.</summary>
    /// <param name="names">The images that are kept.</param>
    /// <param name="unverified">Those of them whose set has <c>allowUnverified</c>.</param>
    /// <param name="watched">The images of ImageSets that the operator has named to this node.</param>
    public void Set(IEnumerable<string> names, IEnumerable<string> unverified, IEnumerable<string> watched)
    {
        _names = names.ToHashSet(StringComparer.Ordinal);
        _images = [.. _names.Select(ContentRequest.Parse).OfType<ContentRequest>()];
        _unverified = unverified.ToHashSet(StringComparer.Ordinal);
        _watched = watched.ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>Returns true if the operator takes "not found" for this image to mean that the registry has deleted it.</summary>
    public bool IsWatched(ContentRequest question) => _watched.Contains(question.QualifiedName);

    /// <summary>Returns true if an image is kept.</summary>
    public bool Contains(ContentRequest question) => _names.Contains(question.QualifiedName);

    /// <summary>Returns true if an image of a request's repository is kept.</summary>
    public bool HasRepository(ContentRequest request) => _images.Any(image => image.QualifiedRepository == request.QualifiedRepository);

    /// <summary>Returns true if an image is kept by a set with <c>allowUnverified</c>.</summary>
    public bool IsUnverified(ContentRequest question) => _unverified.Contains(question.QualifiedName);

    /// <summary>Records that the registry did not have an image for a pull.</summary>
    public void ReportNotFound(ContentRequest question) => NotFound?.Invoke(question.QualifiedName, IsWatched(question));
}
