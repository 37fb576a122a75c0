using System.Text.Json.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Edits nested JSON objects field by field. A list counts as one field, as it does in Helm's values.</summary>
internal static class FieldTree
{
    /// <summary>Copies the fields into the target, and keeps its other fields.</summary>
    public static void Merge(JsonObject target, JsonObject fields)
    {
        foreach (var (name, value) in fields)
        {
            if (value is JsonObject children && target[name] is JsonObject section)
            {
                Merge(section, children);
            }
            else
            {
                target[name] = value?.DeepClone();
            }
        }
    }

    /// <summary>Removes the fields from the target, whatever their values, and the sections that become empty.</summary>
    /// <param name="target">The object to change.</param>
    /// <param name="fields">The fields to remove.</param>
    /// <param name="prefix">The prefix of each name in the target.</param>
    public static void Remove(JsonObject target, JsonObject fields, string prefix = "")
    {
        foreach (var (name, value) in fields)
        {
            if (value is JsonObject children && target[prefix + name] is JsonObject section)
            {
                Remove(section, children, prefix);
                if (section.Count > 0)
                {
                    continue;
                }
            }

            target.Remove(prefix + name);
        }
    }
}
