using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Node.Layers;

/// <summary>
/// The layers that belong to ImageSets. An image's layers are certain only once containerd has the image and the operator has named it.
/// A released layer does not return, so until then they are presumed to belong. Thread-safe.
/// </summary>
internal sealed class ImageSetLayers(TimeProvider time)
{
    /// <summary>The time in which the operator names an image, after its pull or after the agent's start.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly List<Presumption> _presumed = [];
    private volatile HashSet<string> _repositories = new(StringComparer.Ordinal);
    private volatile IReadOnlySet<Digest> _certain = new HashSet<Digest>();
    private volatile bool _selectsWorkloads;

    /// <summary>The layers of the images that the operator has named and containerd has.</summary>
    public IReadOnlySet<Digest> Certain => _certain;

    /// <summary>True while a set selects workloads, whose images this node learns only after their first pull.</summary>
    public bool SelectsWorkloads { get => _selectsWorkloads; set => _selectsWorkloads = value; }

    public void SetRepositories(IEnumerable<string> repositories) =>
        _repositories = repositories.ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns true if a pull may be for an ImageSet. Its requests name only the repository.</summary>
    public bool MayInclude(ContentRequest request) => _repositories.Contains(request.QualifiedRepository);

    public void SetCertain(IReadOnlySet<Digest> layers)
    {
        lock (_lock)
        {
            _certain = layers;
            _presumed.RemoveAll(presumption => presumption.Layers.IsSubsetOf(layers));
        }
    }

    /// <summary>Presumes that layers belong to an ImageSet.</summary>
    /// <param name="layers">The layers.</param>
    /// <param name="isPulling">Returns true while their pull runs. The grace period begins afterwards.</param>
    public void Presume(IEnumerable<Digest> layers, Func<bool> isPulling)
    {
        lock (_lock)
        {
            HashSet<Digest> presumed = [.. layers];
            _presumed.RemoveAll(presumption => presumption.Layers.SetEquals(presumed));
            _presumed.Add(new Presumption(presumed, isPulling) { NeededAt = time.GetTimestamp() });
        }
    }

    /// <summary>Returns the certain and the presumed layers.</summary>
    public IReadOnlySet<Digest> List()
    {
        lock (_lock)
        {
            foreach (var pulling in _presumed.Where(presumption => presumption.IsPulling()))
            {
                pulling.NeededAt = time.GetTimestamp();
            }

            _presumed.RemoveAll(presumption => time.GetElapsedTime(presumption.NeededAt) >= s_grace);
            return _presumed.Count == 0 ? _certain : _certain.Concat(_presumed.SelectMany(presumption => presumption.Layers)).ToHashSet();
        }
    }

    private sealed record Presumption(HashSet<Digest> Layers, Func<bool> IsPulling)
    {
        public long NeededAt { get; set; }
    }
}
