using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// The only place that charges a pull's time. Time is <i>lost</i> if a pull from upstream would not have spent it, and counts against the
/// budget of <see cref="FetchPolicy"/>. It is <i>waited</i> if another node's download from upstream was the limit. What peers save is
/// credited. Each <c>since</c> is the timestamp at which an interval began that ends now.
/// </summary>
internal sealed class TimeAccount(FetchServices services, Pull pull)
{
    private long Now => services.Time.GetTimestamp();

    /// <summary>A tracker has responded. A child waits there for the origin, and any other node has only lost the round trip.</summary>
    public void AddTrackerRequest(long since, bool isChild) => Add(since, isWait: isChild);

    /// <summary>A parent has responded or timed out. It is waiting for upstream if it is downloading the blob itself.</summary>
    public void AddParentRequest(long since, bool isDownloading) => Add(since, isWait: isDownloading);

    /// <summary>Holders were looked up or asked.</summary>
    public void AddHolderRequest(long since) => pull.AddDelay(since);

    /// <summary>A read has ended that began before the parent had the byte.</summary>
    public void AddWaitForParent(long since) => pull.AddWait(since);

    /// <summary>A parent has stopped responding to polls.</summary>
    public void AddSilentParent(long since) => pull.AddDelay(since);

    /// <summary>Bytes that the source had were read. Returns the time lost; negative if it was faster than upstream.</summary>
    /// <remarks>A source in the same rollout costs no budget while it keeps the pace: no node gets more from upstream either.</remarks>
    public TimeSpan AddRead(long since, int bytes, in PullState state, bool isRelay, bool isInOtherZone, bool isInRollout)
    {
        var upstreamTime = services.Policy.EstimateUpstreamTime(state, bytes, isRelay);

        // Concurrent pulls would share upstream, so each would take that many times as long.
        var credit = upstreamTime * state.Pulls;
        var timeAtPace = isInRollout ? services.Policy.EstimateTimeAtPace(state, bytes, pull.Pace) * state.Pulls : TimeSpan.Zero;
        pull.AddDelay(since, timeAtPace > credit ? timeAtPace : credit);
        if (isInOtherZone)
        {
            services.Pulls.OtherZones.Add(since, upstreamTime);
        }

        return services.Time.GetElapsedTime(since) - credit;
    }

    /// <summary>Bytes of a refused blob were used again.</summary>
    public void AddReusedBytes(long bytes, in PullState state) =>
        pull.AddDelay(Now, services.Policy.EstimateUpstreamTime(state, bytes, isRelay: false));

    /// <summary>A search has ended.</summary>
    /// <param name="state">The pull.</param>
    /// <param name="savesRequest">True if upstream is spared a request.</param>
    /// <param name="source">The source that it found; null for none.</param>
    public void AddSearchResult(in PullState state, bool savesRequest, BodyStream? source)
    {
        var requestTime = savesRequest ? FetchPolicy.EstimateRequestTime(state) : TimeSpan.Zero;
        pull.AddDelay(Now, requestTime * state.Pulls);
        if (source is null)
        {
            return;
        }

        if (services.Locator.IsInOtherZone(source.Peer))
        {
            services.Pulls.OtherZones.Add(source.IsGrowing ? Now : source.Answer.AskedAt, requestTime);
        }
        else
        {
            services.Pulls.OtherZones.Adopt(source.Answer.ZoneDelay);
        }
    }

    private void Add(long since, bool isWait)
    {
        if (isWait)
        {
            pull.AddWait(since);
        }
        else
        {
            pull.AddDelay(since);
        }
    }
}
