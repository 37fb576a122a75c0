using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Relaying of layers that a node is still downloading.</summary>
public sealed record RelaySpec
{
    private const string DefaultWait = "2s";
    private const string DefaultMinRate = "256Ki";

    /// <summary>Whether layers are relayed: Enabled or Disabled. On and Off are the same, and must be quoted in YAML. Defaults to On.</summary>
    public RelayMode Mode { get; init; }

    /// <summary>
    /// Maximum time that a pull waits for nodes that show no sign of life, for all layers of an image together. It does not limit the
    /// wait for a node that is still downloading; mode Disabled avoids that wait. A duration between 0s and 1m. Less than 2s acts as 2s,
    /// and more than 20s as 20s. Defaults to 2s.
    /// </summary>
    [Length(16, Min = 1)]
    [Pattern(Patterns.Duration, Patterns.DurationMessage)]
    [Rule("!self.matches(r'" + Patterns.Duration + "') || duration(self) <= duration('1m')", Messages.WaitAtMost)]
    public string Wait { get; init => field = value ?? DefaultWait; } = DefaultWait;

    /// <summary>
    /// Lowest rate in bytes per second that the agent expects of a source, such as <c>1Mi</c>. The agent also expects a share of the
    /// registry's rate, so it leaves slow sources even with 0. A node that is still downloading from the registry may be 256Ki slower,
    /// because all nodes may share its slow uplink. Defaults to 256Ki.
    /// </summary>
    [Length(16, Min = 1)]
    [Pattern(Patterns.Rate, Patterns.RateMessage)]
    public string MinRate { get; init => field = value ?? DefaultMinRate; } = DefaultMinRate;
}
