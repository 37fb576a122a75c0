namespace Peili.Crds;

/// <summary>
/// Ends the part of a <c>Degraded</c> message that is about nodes which need configuration. The plugin prints their remedies in place of
/// that part, and then the rest, which is about the spec.
/// </summary>
public static class RemedyHint
{
    /// <summary>The sentence.</summary>
    public const string Text = "kubectl peili status has the remedy.";

    /// <summary>Returns what follows the sentence in a message; null if nothing does.</summary>
    public static string? RestOf(string message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return message.Split($"{Text} ", 2) is [_, var rest] ? rest : null;
    }
}
