using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>Observed state of a LoadedImage.</summary>
public sealed record LoadedImageStatus
{
    /// <summary>The type of the condition about the content.</summary>
    public const string Ready = nameof(Ready);

    /// <summary>The type of the condition about everything in the spec that is not met.</summary>
    public const string Degraded = nameof(Degraded);

    /// <summary>Separates the problem from its remedy in the message of <see cref="Degraded"/>.</summary>
    public const string RemedySeparator = ". Remedy: ";

    /// <summary>The type of the condition about the upload.</summary>
    public const string Uploading = nameof(Uploading);

    /// <summary>Generation of the spec that this status was computed for; -1 before the first reconcile.</summary>
    [Range(-1, RangeAttribute.SafeInteger)]
    public long? ObservedGeneration { get; init; }

    /// <summary>
    /// Conditions of the LoadedImage. Ready: the content has all copies that the nodes can keep. Degraded, only with spec.content: copies
    /// are missing or unpinned, or a node cannot pull the name; the message has the remedy. Uploading, only with spec.upload: an agent
    /// accepts the blobs. Unknown is work in progress. At most 16.
    /// </summary>
    [Items(16, Keys = ["type"])]
    public IReadOnlyList<Condition> Conditions { get; init => field = Bounded.List(value, 16); } = [];

    /// <summary>Number of pinned copies on nodes whose agent responds.</summary>
    [Range(0, int.MaxValue)]
    public int Copies { get; init; }

    /// <summary>Nodes with these copies. At most 16.</summary>
    [Items(LoadedImageSpec.MaxCopies)]
    [Length(253)]
    public IReadOnlyList<string> Nodes { get; init => field = Bounded.List(value, LoadedImageSpec.MaxCopies); } = [];

    /// <summary>Nodes that had a copy, and whose agents do not respond. While no copy is left, all that had one last. At most 16.</summary>
    [Items(LoadedImageSpec.MaxCopies)]
    [Length(253)]
    public IReadOnlyList<string> AbsentNodes { get; init => field = Bounded.List(value, LoadedImageSpec.MaxCopies); } = [];

    /// <summary>True if the image is lost, and the Nodes of all absentNodes are deleted. No copy can come back then.</summary>
    public bool HoldersDeleted { get; init; }

    /// <summary>
    /// Check of the name and the digest. An image that every RegistryMirror has allowed is admitted: it then resolves in every pool that
    /// mirrors its registry, and keeps its copies, whatever prefixes and maxSize become. Unset until one RegistryMirror allows it.
    /// </summary>
    public LoadedAdmission? Admission { get; init; }

    /// <summary>Node whose agent accepts the upload.</summary>
    [Length(253)]
    public string UploadNode { get; init => field = Bounded.Text(value, 253); } = "";

    /// <summary>
    /// Bearer token with which kubectl peili reads the image from the ops port of a node with a copy. The operator generates it once.
    /// </summary>
    [Length(64)]
    public string DownloadToken { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>Returns the condition of a type; null if there is none.</summary>
    public Condition? Find(string type) => Conditions.FirstOrDefault(condition => condition.Type == type);
}
