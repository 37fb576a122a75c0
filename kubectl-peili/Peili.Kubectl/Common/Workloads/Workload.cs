namespace Peili.Kubectl.Common.Workloads;

/// <summary>One sort of pod of something that starts pods.</summary>
/// <param name="Namespace">Its namespace; empty for the sandbox.</param>
/// <param name="Kind">The kind of its top controller, or Pod.</param>
/// <param name="Name">Its name.</param>
/// <param name="Placement">The nodes on which its pods may run.</param>
/// <param name="Images">The images that its pods need.</param>
internal sealed record Workload(string Namespace, string Kind, string Name, Placement Placement, IReadOnlyList<ImageUse> Images)
{
    /// <summary>Where the images are from.</summary>
    public PodEvidence Evidence { get; init; }

    /// <summary>The API server's reason if it did not admit a dry run.</summary>
    public string? Refusal { get; init; }

    /// <summary>True if the <see cref="Refusal"/> would not apply to a real pod, as when the user may create none.</summary>
    public bool IsOnlyDryRunRefused { get; init; }

    /// <summary>The names of its pull secrets, with those of its service account.</summary>
    public IReadOnlyList<string> PullSecrets { get; init; } = [];

    /// <summary>The pods that got its images with these secrets.</summary>
    public IReadOnlyList<PodPull> Pulls { get; init; } = [];
}
