using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Oci;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>A mirroring node whose agent can load images.</summary>
/// <param name="Node">The node.</param>
/// <param name="Pool">The spec of its RegistryMirror.</param>
/// <param name="Status">The agent's last report.</param>
/// <param name="Silence">For how long the agent has not responded; null if it does.</param>
internal sealed record LoadNode(Node Node, RegistryMirrorSpec Pool, LoadingStatus Status, TimeSpan? Silence = null)
{
    /// <summary>An agent that restarts is back within this time. No registry can replace a copy, so the wait is short.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, LoadedCopy> _copies =
        Status.Copies.DistinctBy(copy => copy.Digest).ToDictionary(copy => copy.Digest, StringComparer.Ordinal);

    public LoadingStatus Status { get; } = Status;

    public string Name => Node.Name;

    public Platform Platform => Platform.Linux(Node.Architecture);

    public bool IsReachable => Silence is null;

    /// <summary>False if the agent responds, but cannot store images; see <see cref="CanStore"/>.</summary>
    public bool IsReady { get; init; } = true;

    /// <summary>True if it is one of the <see cref="PoolExits"/>.</summary>
    public bool LeavesPools { get; init; }

    /// <summary>True if its copies need no replacement.</summary>
    public bool Stays => !Node.IsLeaving && !LeavesPools && !(Silence >= s_grace);

    /// <summary>The time until the copies of a silent node are replaced; null if it responds, or that time is over.</summary>
    public TimeSpan? RemainingGrace => Silence < s_grace ? s_grace - Silence : null;

    /// <summary>Returns true if the agent serves, and sees containerd's content store.</summary>
    public static bool CanStore(StatusReply reply) =>
        reply.NotReady == "" && reply.Check?.Findings.Any(finding => finding.Reason == nameof(Finding.ContentPathNotMounted)) != true;

    public LoadedCopy? CopyOf(string digest) => _copies.GetValueOrDefault(digest);

    public bool Holds(string digest) => IsReachable && CopyOf(digest)?.State == CopyState.Held;

    public bool IsCopying(string digest) => IsReachable && IsReady && CopyOf(digest) is null or { State: CopyState.Copying };

    /// <summary>Returns true if it could accept an upload of this name now.</summary>
    public bool Accepts(ParsedImage image) => IsReachable && IsReady && image.IsAllowedBy(Pool.LoadedImages);

    public bool CanTake(ParsedContent content) => IsReachable && IsReady && content.RunsOn(Platform);

    /// <summary>Nodes with a lower number get a new copy first.</summary>
    public int PriorityFor(LoadedContent content) => (Status.HasRoom && Status.Room < content.Size ? 2 : 0) + (Status.CannotPin ? 1 : 0);
}
