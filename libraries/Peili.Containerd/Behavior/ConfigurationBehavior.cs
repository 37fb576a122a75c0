using Peili.Containerd.Configuration;

namespace Peili.Containerd;

/// <summary>The rules by which containerd reads config.toml. Check these for each new release.</summary>
public static class ConfigurationBehavior
{
    /// <summary>The first release whose CRI plugin reads hosts.toml.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v1.5.0/pkg/cri/config/config.go#L152"/>
    public static ReleaseNumber FirstWithConfigPath { get; } = new(1, 5, 0);

    /// <summary>The default of <c>config_path</c>, in releases that have one.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/plugins/cri/images/plugin.go#L70"/>
    public const string DefaultConfigPath = "/etc/containerd/certs.d:/etc/docker/certs.d";

    extension(ReleaseNumber release)
    {
        /// <summary>The CRI plugin has the setting <c>config_path</c>.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.5.0/pkg/cri/config/config.go#L152"/>
        public bool HasConfigPath => release >= FirstWithConfigPath;

        /// <summary>An absent <c>config_path</c> has a default.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.0/internal/cri/config/config_unix.go#L36"/>
        public bool HasDefaultConfigPath => release >= new ReleaseNumber(2, 2, 0);

        /// <summary>The default replaces an empty <c>config_path</c>, unless <c>registry.mirrors</c> is set.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.2/plugins/cri/images/plugin.go#L69"/>
        public bool DefaultsConfigPathAfterLoading => release >= new ReleaseNumber(2, 2, 2);

        /// <summary>The CRI plugin fails if <c>config_path</c> is combined with TLS settings in <c>registry.configs</c>.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/pkg/cri/config/config.go#L481"/>
        public bool RejectsTlsWithConfigPath => release.Major < 2;

        /// <summary>The CRI is split into several plugins, one of which has the image settings.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.0/plugins/cri/images/plugin.go#L44"/>
        public bool HasCriImagesPlugin => release.Major >= 2;

        /// <summary>The highest configuration version that the release reads.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.0/version/version.go#L40"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/version/version.go#L41"/>
        public int MaxConfigVersion => release switch
        {
            { Major: < 2 } => 2,
            { Major: 2, Minor: < 3 } => 3,
            _ => 4,
        };

        /// <summary>The daemon does not start with a configuration version above its highest.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.6.32/services/server/config/config.go#L106"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.17/services/server/config/config.go#L106"/>
        public bool RejectsUnknownConfigVersion => release >= new ReleaseNumber(1, 7, 17) || release is (1, 6, >= 32);

        /// <summary>The daemon does not start if an import's version exceeds the root file's.</summary>
        /// <remarks>2.3.5 and 2.4.0 have reverted that check (containerd pull requests 13995 and 13939).</remarks>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/cmd/containerd/server/config/config.go#L479"/>
        public bool RejectsImportOfHigherVersion => release is (2, 3, <= 4);

        /// <summary>From configuration version 2 on, plugin names need four parts, in tables as well as lists.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/services/server/config/config.go#L118"/>
        public bool RequiresFullPluginNames => release.Major < 2;

        /// <summary>An import replaces a plugin's whole table instead of merging its keys.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/services/server/config/config.go#L298"/>
        public bool ReplacesPluginTables => release.Major < 2;

        /// <summary>Plugin settings are migrated in each file, before the files are merged.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/cmd/containerd/server/config/config.go#L498"/>
        public bool MigratesEachFile => release >= new ReleaseNumber(2, 3, 0);

        /// <summary>The daemon crashes if a file without a version follows one with an unknown version.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.0/cmd/containerd/server/config/config.go#L142"/>
        public bool CrashesMigratingToUnknownVersion => release is { Major: 2, Minor: < 3 };

        /// <summary>A pattern in <c>imports</c> is relative to the importing file, not to the working directory.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.6.29/services/server/config/config.go#L300"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.16/services/server/config/config.go#L264"/>
        public bool ResolvesImportPatternsFromFile => release >= new ReleaseNumber(1, 7, 16) || release is (1, 6, >= 29);

        /// <summary>The parser accepts a byte order mark and invalid UTF-8, in the configuration and in hosts files.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/vendor/github.com/pelletier/go-toml/toml.go#L480"/>
        public bool ToleratesTomlEncoding => release.Major < 2;

        /// <summary>Every build rejects the syntax of TOML 1.1, because its parser is go-toml v1.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/go.mod#L55"/>
        public bool RejectsNewerTomlSyntax => release.Major < 2;

        /// <summary>Keys match settings in any letter case.</summary>
        /// <seealso
        /// href="https://github.com/containerd/containerd/blob/v2.0.0/vendor/github.com/pelletier/go-toml/v2/unmarshaler.go#L1289"/>
        public bool IgnoresKeyCase => release.Major >= 2;
    }
}
