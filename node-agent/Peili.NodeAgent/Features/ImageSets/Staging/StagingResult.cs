using Peili.AgentApi;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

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

    public static StagingResult ReadOnly { get; } = new(StagingState.NotAllowed, "the node is only inspected, or was released");

    /// <summary>True if no further attempt is made while the image is listed.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Returns the state after a failed attempt.</summary>
    public static StagingResult Of(Exception failure) => failure switch
    {
        NotStagedException notStaged => notStaged.Result,
        NoRoomException => DiskFull,
        BlobMissingException => new(StagingState.NoSource, failure.Message),
        NotSharedException => new(StagingState.NotAllowed, "the image is not shared") { IsFinal = true },
        NotSupportedException => new(StagingState.Unsupported, failure.Message) { IsFinal = true },
        InvalidDataException => new(StagingState.Failed, failure.Message) { IsFinal = true },
        _ => new(StagingState.Failed, failure.Message),
    };
}
