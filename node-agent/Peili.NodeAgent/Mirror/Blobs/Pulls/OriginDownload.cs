namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>A download that the agent has left to upstream.</summary>
/// <param name="StartedAt">The timestamp at which the agent left it.</param>
/// <param name="WasClosedShort">True if that was in the middle of a response. containerd then asks the agent for the rest first.</param>
/// <param name="StartsAtOnce">True if no other blob could be ahead of it in containerd's queue.</param>
/// <param name="Progress">Its progress, which only <see cref="IngestFollower"/> changes.</param>
internal sealed record OriginDownload(long StartedAt, bool WasClosedShort, bool StartsAtOnce, DownloadProgress Progress);
