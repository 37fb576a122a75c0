namespace Peili.Crds;

/// <summary>Whether agents ask a registry with the credentials of the pull.</summary>
public enum PullCredentialsMode
{
    /// <summary>They obtain the credentials from containerd.</summary>
    Use,

    /// <summary>They never see credentials, and ask anonymously.</summary>
    Ignore,
}
