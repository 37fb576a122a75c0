using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>How agents ask the upstream registries whether a pod may have an image.</summary>
public sealed record UpstreamSpec
{
    private const string DefaultSilenceTimeout = "30s";

    /// <summary>
    /// Use lets the agent obtain the credentials of a pull from containerd, and ask the registry with them. They stay in the agent's
    /// memory. With Ignore the agent never sees them, and asks anonymously. Unless privateImages is Refuse, Ignore opens the private
    /// images on these nodes to every pod in an outage. Defaults to Use.
    /// </summary>
    public PullCredentialsMode PullCredentials { get; init; }

    /// <summary>
    /// Time after which a registry that does not respond at all counts as down. A shorter time starts pods sooner in an outage, and
    /// takes a slow registry for a failed one. A duration between 1s and 30s. Defaults to 30s.
    /// </summary>
    [Length(16, Min = 1)]
    [Pattern(Patterns.Duration, Patterns.DurationMessage)]
    [Rule(
        "!self.matches(r'" + Patterns.Duration + "') || (duration(self) >= duration('1s') && duration(self) <= duration('30s'))",
        Messages.SilenceRange)]
    public string SilenceTimeout { get; init => field = value ?? DefaultSilenceTimeout; } = DefaultSilenceTimeout;

    /// <summary>
    /// Registries and repositories that every pod can pull with the node's own credentials. The list is optional, because Peili detects
    /// them. With privateImages Verified, every pod gets a listed image in an outage, even from a repository that needs a pull secret.
    /// At most 32, each of at most 260 characters.
    /// </summary>
    [Items(32, Unique = true)]
    [Length(260, Min = 1)]
    [Pattern(Patterns.Repository, Patterns.RepositoryMessage)]
    public IReadOnlyList<string> NodeCredentials { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Registries and repositories that see a GET of the manifest for each pull that nodes serve, for audit logs and download counts.
    /// Other registries see one in six hours, and Docker Hub none, because it counts them against its limit. At most 32, each of at most
    /// 260 characters.
    /// </summary>
    [Items(32, Unique = true)]
    [Length(260, Min = 1)]
    [Pattern(Patterns.Repository, Patterns.RepositoryMessage)]
    public IReadOnlyList<string> ReportPulls { get; init => field = value ?? []; } = [];
}
