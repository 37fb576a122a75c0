using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Resources;

namespace Peili.Operator.Loading;

/// <summary>A mirroring node whose agent can load images.</summary>
/// <param name="Node">The node.</param>
/// <param name="Limits">Those of its RegistryMirror.</param>
/// <param name="Status">The agent's last report.</param>
/// <param name="Silence">For how long the agent has not responded; null if it does.</param>
internal sealed record LoadNode(Node Node, LoadedImagesSpec Limits, LoadingStatus Status, TimeSpan? Silence = null)
{
    /// <summary>An agent that restarts is back within this time. No registry can replace a copy, so the wait is short.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(30);

    public string Name => Node.Name;

    public bool IsReachable => Silence is null;

    /// <summary>False if the agent responds, but does not serve.</summary>
    public bool IsReady { get; init; } = true;

    /// <summary>True if its copies need no replacement.</summary>
    public bool Stays => !Node.IsLeaving && !(Silence >= s_grace);

    /// <summary>The time until the copies of a silent node are replaced; null if it responds, or that time is over.</summary>
    public TimeSpan? RemainingGrace => Silence < s_grace ? s_grace - Silence : null;

    public LoadedCopy? CopyOf(string digest) => Status.Copies.FirstOrDefault(copy => copy.Digest == digest);

    public bool Holds(string digest) => IsReachable && CopyOf(digest)?.State == CopyState.Held;

    public bool IsCopying(string digest) => IsReachable && IsReady && CopyOf(digest) is null or { State: CopyState.Copying };

    public bool CanTake(string name, LoadedContent content) => IsReachable && IsReady
        && content.Platforms.Contains(Node.Platform, StringComparer.Ordinal) && LoadedImageNames.IsAllowed(Limits.Prefixes, name);

    /// <summary>Nodes with a lower number get a new copy first.</summary>
    public int PriorityFor(LoadedContent content) => (Status.HasRoom && Status.Room < content.Size ? 2 : 0) + (Status.CannotPin ? 1 : 0);
}
