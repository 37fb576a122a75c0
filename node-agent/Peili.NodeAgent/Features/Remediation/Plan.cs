namespace Peili.NodeAgent.Features.Remediation;

/// <summary>What <c>remediate</c> would do.</summary>
/// <param name="Wish">What the configuration is to say.</param>
/// <param name="Edits">The files to edit; none where nothing is to be done, or nothing can be.</param>
/// <param name="Refusal">Why it cannot be done here; null when it can.</param>
internal sealed record Plan(Wish Wish, IReadOnlyList<FileEdit> Edits, string? Refusal = null)
{
    /// <summary>True if the edits are only for the next boot, so that containerd needs no restart.</summary>
    public bool IsOnlyForBoot { get; init; }

    /// <summary>A hosts directory to create with the edits, so that k0s restarts containerd once for both; otherwise null.</summary>
    public string? NewFolder { get; init; }
}
