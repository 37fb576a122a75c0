using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>An image that the operator wants staged. During an attempt the worker changes it, and otherwise the stager.</summary>
internal sealed class ListedImage : WantedImage
{
    private static readonly TimeSpan s_firstRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxRetry = TimeSpan.FromMinutes(5);

    private volatile StagingResult _result = StagingResult.Staging;
    private volatile string? _lease;
    private long _bytes;

    /// <param name="name">The reference, spelled out.</param>
    public ListedImage(string name)
        : base(new Backoff(s_firstRetry, s_maxRetry))
    {
        Name = name;
        Request = ImageReference.ParseStored(name) is { Digest: not null } reference ? ContentRequest.For(reference) : null;
        if (Request is null)
        {
            _result = new(StagingState.Failed, "the reference is not of the form name@sha256:<64 lower-case digits>") { IsFinal = true };
        }
    }

    public string Name { get; }

    /// <summary>The request for its manifest; null if the reference is invalid.</summary>
    public ContentRequest? Request { get; }

    public StagingResult Result { get => _result; set => _result = value; }

    /// <summary>The lease that holds what was staged so far; null if there is none.</summary>
    public string? Lease { get => _lease; set => _lease = value; }

    /// <summary>The disk space of the blobs and snapshots that were written for it.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The size of its layers; 0 until its manifest is known.</summary>
    public long Size { get; set; }

    /// <summary>The room that the next attempt needs at least, after the image has lost its place on a full disk.</summary>
    public long MinRoom { get; set; }

    /// <summary>True unless it is staged or its state is final.</summary>
    public bool NeedsAttempt => Result is { IsFinal: false, State: not StagingState.Staged };

    /// <summary>True once an attempt has found that the layers which are not here yet do not fit.</summary>
    public bool HasLackedRoom { get; set; }

    /// <summary>True until an attempt has taken a lease, or has failed.</summary>
    public bool AwaitsFirstAttempt => Result == StagingResult.Staging && Lease is null && !HasLackedRoom;

    /// <summary>Records that a blob or a snapshot was written.</summary>
    public void AddProgress(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        Result = StagingResult.Staging;
    }

    /// <summary>Gives up the lease. The next sweep deletes it.</summary>
    public void DropLease()
    {
        Lease = null;
        Interlocked.Exchange(ref _bytes, 0);
    }
}
