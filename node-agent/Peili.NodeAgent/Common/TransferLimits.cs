using Peili.Containerd;

namespace Peili.NodeAgent.Common;

/// <summary>The sizes on the path of a blob, in bytes.</summary>
internal static class TransferLimits
{
    /// <summary>The largest manifest, and the largest blob that is verified before its first byte is sent.</summary>
    public const int MaxBuffered = 4 * 1024 * 1024;

    /// <summary>A client that does not verify a blob gets these last bytes only if the digest is right.</summary>
    public const int WithheldTail = 64 * 1024;

    /// <summary>One read from a file or peer, and one flush to the client.</summary>
    public const int Block = 128 * 1024;

    /// <summary>The largest blob that one node sends to all that wait for it. That is faster than a chain's hops.</summary>
    public const int MaxUnchained = 256 * 1024;

    /// <summary>containerd writes to an ingest only when it has received this much.</summary>
    public const int IngestStep = PullBehavior.IngestStep;
}
