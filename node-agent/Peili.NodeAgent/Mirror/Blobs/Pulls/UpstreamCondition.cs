namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>Whether a pull can fall back to its registry.</summary>
internal enum UpstreamCondition
{
    /// <summary>The registry has not been probed recently.</summary>
    Unknown,

    Up,

    /// <summary>The registry has failed, or has failed to deliver this image to the previous pull.</summary>
    Down,
}
