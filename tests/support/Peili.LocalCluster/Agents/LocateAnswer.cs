using System.Text.Json;

namespace Peili.LocalCluster.Agents;

/// <summary>Reads the JSON of an agent's <c>/locate</c>, which <c>peili-agent locate</c> prints for users.</summary>
public static class LocateAnswer
{
    /// <summary>Returns true if the directory names this node as a holder.</summary>
    public static bool IsAnnouncedBy(this JsonElement answer, string node) => answer.GetProperty("holders").EnumerateArray()
        .Any(holder => holder.GetProperty("node").GetString() == node && holder.GetProperty("announced").GetBoolean());
}
