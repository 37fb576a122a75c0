using System.Runtime.InteropServices;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>The measurements of a pull from which <see cref="FetchPolicy"/> decides.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct PullState(UpstreamCondition Upstream)
{
    /// <inheritdoc cref="Pull.IsBackground"/>
    public bool IsBackground { get; init; }

    /// <summary>The time lost to slow or failed peers.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The time since the pull began.</summary>
    public TimeSpan Elapsed { get; init; }

    /// <summary>The time since any blob of the pull received a byte.</summary>
    public TimeSpan SinceProgress { get; init; }

    /// <summary>The time since a blob of the pull received a byte from upstream; null if none has.</summary>
    public TimeSpan? SinceUpstreamBytes { get; init; }

    /// <summary>Bytes a second that the registry gave this node; 0 if unknown.</summary>
    public double UpstreamRate { get; init; }

    /// <summary>The time that the registry took for a small blob; zero if unknown.</summary>
    public TimeSpan UpstreamLatency { get; init; }

    /// <summary>True if blobs should come from this zone or from upstream, because the link to other zones is slower.</summary>
    public bool StaysInZone { get; init; }

    /// <summary>The pulls of this node that have open requests, at least 1. They would share upstream.</summary>
    public int Pulls { get; init; } = 1;

    /// <inheritdoc cref="INodeLoad.Slowdown"/>
    public double Slowdown { get; init; } = 1;

    /// <summary>The pull's open requests.</summary>
    public int Requests { get; init; }

    /// <summary>The blobs that this node's containerd gets from upstream meanwhile.</summary>
    public int Downloads { get; init; }
}
