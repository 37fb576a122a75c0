using System.Text.Json;

namespace Peili.LocalCluster.Agents;

/// <summary>Reads the JSON of an agent's <c>/copies</c> for one image.</summary>
public static class CopiesAnswer
{
    /// <summary>Returns who has a grant: "Everybody", "Credentials" or "None"; null if a pull needs none.</summary>
    public static string? ReadGrant(this JsonElement answer) =>
        answer.GetProperty("images")[0].TryGetProperty("grant", out var grant) ? grant.GetString() : null;

    /// <summary>Returns true if no pull would get the image in an outage. A grant follows its pull by a moment.</summary>
    public static bool LacksGrant(this JsonElement answer) => answer.ReadGrant() == "None";

    /// <summary>Returns the references that are names of images, and not bare digests.</summary>
    public static IEnumerable<string> NamesAmong(IEnumerable<string> references) =>
        references.Where(reference => reference.Contains('/', StringComparison.Ordinal));
}
