namespace Peili.AgentApi.Reports.Bootstrap;

/// <summary>
/// The comments that the script of <c>kubectl peili bootstrap</c> leaves in a hosts.toml. They must never change, because user data
/// outlives upgrades.
/// </summary>
internal static class BootstrapMarks
{
    /// <summary>Ends each line of the entry.</summary>
    public const string Entry = "# peili: bootstrap";

    /// <summary>The first line of a file that the script created.</summary>
    public const string NewFile = "# peili: bootstrap created this file";

    /// <summary>The same, if it also created the folder.</summary>
    public const string NewFolder = NewFile + " and its folder";
}
