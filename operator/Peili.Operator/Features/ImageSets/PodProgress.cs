using System.Collections.ObjectModel;

namespace Peili.Operator.Features.ImageSets;

/// <summary>What the operator remembers about the pull pod of a set on one node.</summary>
/// <param name="CreatedAt">When the operator created the pod, or first saw it.</param>
/// <param name="Images">The images that it pulls; empty for a pod of an earlier leader.</param>
/// <param name="Checks">Those that the node had at the set's digest. Only their pulls prove that a tag has moved.</param>
internal sealed record PodProgress(DateTimeOffset CreatedAt, IReadOnlyList<string> Images, IReadOnlyList<string> Checks)
{
    /// <summary>The images that the node's agent leaves to their registry. Their results are the registry's own answers.</summary>
    public IReadOnlyList<string> Verifies { get; init; } = [];

    /// <summary>The images whose tag the set follows. Their pulls ask the registry, even if the node has the name.</summary>
    public IReadOnlyList<string> Followed { get; init; } = [];

    /// <summary>The references of images that are pulled by digest instead, so that the node's tag stays where it is.</summary>
    public IReadOnlyDictionary<string, string> ByDigest { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Null until the informer has the pod.</summary>
    public string? Uid { get; init; }

    /// <summary>When all its pulls had ended. A later report of the node has their result.</summary>
    public DateTimeOffset? SettledAt { get; init; }

    /// <summary>Whether the references that it was admitted with were read.</summary>
    public bool IsAdmissionRead { get; init; }

    /// <summary>Whether its results were taken, and it only waits for its deletion.</summary>
    public bool IsFinished { get; init; }
}
