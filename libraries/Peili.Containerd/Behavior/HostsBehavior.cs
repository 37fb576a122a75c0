using Peili.Containerd.Configuration;

namespace Peili.Containerd;

/// <summary>The rules by which containerd reads hosts.toml and tries its hosts. Check these for each new release.</summary>
public static class HostsBehavior
{
    /// <summary>One release for each dialect of hosts.toml, oldest first.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/remotes/docker/config/hosts.go#L327"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.1.0/core/remotes/docker/config/hosts.go#L379"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.0/core/remotes/docker/config/hosts.go#L379"/>
    public static IReadOnlyList<ReleaseNumber> RepresentativeReleases { get; } = [new(1, 7, 0), new(2, 1, 0), new(2, 2, 0)];

    /// <summary>The first release whose official builds parse TOML 1.1.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.4.0-beta.0/go.mod#L59"/>
    public static ReleaseNumber FirstWithNewerToml { get; } = new(2, 4, 0);

    extension(ReleaseNumber release)
    {
        /// <summary>Only builds with a newer go-toml, such as Debian's, parse TOML 1.1.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/go.mod#L61"/>
        public bool TomlSyntaxDependsOnBuild => release.Major == 2 && release < FirstWithNewerToml;

        /// <summary>The parser is go-toml v1, which differs in host order, letter case and crashes.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/remotes/docker/config/hosts.go#L498"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.0/core/remotes/docker/config/hosts.go#L519"/>
        public bool HasLegacyHostsParser => release.Major < 2;

        /// <summary>A file without a <c>host</c> table is ignored.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.31/remotes/docker/config/hosts.go#L534"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.32/remotes/docker/config/hosts.go#L533"/>
        public bool RequiresHostTable => release < new ReleaseNumber(1, 7, 32);

        /// <summary>A host has the setting <c>dial_timeout</c>.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.7/core/remotes/docker/config/hosts.go#L367"/>
        public bool HasDialTimeout => release >= new ReleaseNumber(2, 0, 7);

        /// <summary>The capability <c>referrers</c> is valid; other releases ignore a file that has it.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.0/core/remotes/docker/config/hosts.go#L461"/>
        public bool HasReferrersCapability => release >= new ReleaseNumber(2, 2, 0);

        /// <summary>Any host's 404 is reported in place of another host's connection, TLS or token error.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.0/core/remotes/docker/resolver.go#L326"/>
        public bool NotFoundHidesErrors => release.Major >= 2;
    }
}
