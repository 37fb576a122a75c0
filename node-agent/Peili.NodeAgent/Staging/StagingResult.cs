using Peili.AgentApi;

namespace Peili.NodeAgent.Staging;

/// <summary>The state of a listed image, and the outcome of an attempt to stage it.</summary>
/// <param name="State">The state that the operator gets.</param>
/// <param name="Message">The cause of a failure; empty otherwise.</param>
internal sealed record StagingResult(StagingState State, string Message = "")
{
    public static StagingResult Staging { get; } = new(StagingState.Staging);

    public static StagingResult Staged { get; } = new(StagingState.Staged);

    public static StagingResult Pulled { get; } = new(StagingState.Pulled) { IsFinal = true };

    public static StagingResult DiskFull { get; } =
        new(StagingState.DiskFull, "it would fill the disk beyond the level at which kept layers are released");

    /// <summary>True if no further attempt is made while the image is listed.</summary>
    public bool IsFinal { get; init; }

    /// <summary>For a full disk, the estimated bytes that the image still needs; null if the disk filled during the attempt.</summary>
    public long? NeededBytes { get; init; }
}
