namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>What an owner has done to a host's configuration.</summary>
public enum OwnersChange
{
    None,

    /// <summary>A mirror and a TLS setting in the deprecated tables, in place of <c>config_path</c>.</summary>
    LegacyTables,

    /// <summary>The same beside <c>config_path</c>, so that the CRI plugin is down.</summary>
    LegacyTablesAndConfigPath,

    /// <summary>A root file of their own, which imports the CRI plugin's settings from a second file.</summary>
    OwnConfiguration,
}
