namespace Peili.Containerd.Hosts;

/// <summary>The command that writes our part of a hosts.toml. The state path stores these names.</summary>
public enum HostsAuthor
{
    /// <summary>Runs of <c>configure</c> add up: each changes only the registries that it names.</summary>
    Configure,

    /// <summary>A running agent, which takes back what its settings no longer ask for.</summary>
    Serve,

    /// <summary>Either of them, in a release that kept no record.</summary>
    Unknown,
}
