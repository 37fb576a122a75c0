namespace Peili.NodeAgent.Common.Configuration;

/// <summary>The spellings of booleans and null in YAML 1.1, which Go programs and Ansible use.</summary>
internal static class YamlWords
{
    public static bool IsNull(string? text) => text is null or "" or "~" or "null" or "Null" or "NULL";

    /// <summary>Returns null if the text is not a boolean.</summary>
    public static bool? ParseBoolean(string text) => text switch
    {
        "y" or "Y" or "yes" or "Yes" or "YES" or "true" or "True" or "TRUE" or "on" or "On" or "ON" => true,
        "n" or "N" or "no" or "No" or "NO" or "false" or "False" or "FALSE" or "off" or "Off" or "OFF" => false,
        _ => null,
    };
}
