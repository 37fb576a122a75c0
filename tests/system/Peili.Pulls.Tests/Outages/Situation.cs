using Peili.LocalCluster.Containerd;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

#pragma warning disable MA0048 // A record and the values of its fields.
/// <summary>The kind of image, and the credentials of the pull.</summary>
public enum Access
{
    Public,
    PrivateWithSecret,
    PrivateWithoutSecret,
    PrivateWithWrongSecret,

    /// <summary>The holder pulled with it. Then the registry revoked it, and refused one more pull of the holder.</summary>
    PrivateWithRevokedSecret,
    PrivateWithOtherAccount,
}

/// <summary>The change at the registry after the holder's pull.</summary>
public enum Change
{
    None,
    TagMoved,
    Deleted,
    Blocked,
}

/// <summary>Another mirror in hosts.toml, between the agent and the registry. It has public images only.</summary>
public enum Mirror
{
    None,

    /// <summary>It has what the registry has.</summary>
    Current,

    /// <summary>It has the image from before the <see cref="Change"/>.</summary>
    Stale,
    Empty,

    /// <summary>It is empty, and answers 401 to all but its own account.</summary>
    Refusing,

    /// <summary>It fails with <see cref="Situation.MirrorFailure"/>.</summary>
    Broken,
}

/// <summary>The node's earlier contact with the registry.</summary>
public enum History
{
    None,

    /// <summary>It pulled another image just before the fault began.</summary>
    PulledBefore,

    /// <summary>It pulled another image during an outage that ended ten seconds ago.</summary>
    Recovered,

    /// <summary>It pulled another image after the fault began.</summary>
    PulledDuringFault,
}

/// <summary>One pull and its circumstances.</summary>
public sealed record Situation
{
    /// <summary>The variables that repeat a drawn situation.</summary>
    public string? Origin { get; init; }

    public ContainerdRelease Release { get; init; }

    public Behavior Behavior { get; init; } = new();

    public Fault? Fault { get; init; }

    public Mirror Mirror { get; init; }

    public Failure? MirrorFailure { get; init; }

    /// <summary>If set, the registry is a table of hosts.toml, in front of a server that has always failed in this way.</summary>
    public Failure? LastHostFailure { get; init; }

    public Access Access { get; init; }

    /// <summary>True if another node pulled the image before the change and the fault.</summary>
    public bool IsHeld { get; init; } = true;

    public Change Change { get; init; }

    /// <summary>True if each answer about a manifest takes longer than the agents' silence timeout.</summary>
    public bool AnswersSlowly { get; init; }

    public bool ByDigest { get; init; }

    public bool HasIndex { get; init; }

    public History History { get; init; }
}
#pragma warning restore MA0048
