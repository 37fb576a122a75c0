namespace Peili.Crds;

/// <summary>The command at the end of a condition's message. The operator appends it, and the plugin prints it on its own line.</summary>
public static class ConditionCommand
{
    private const string Separator = " To continue, run: ";

    /// <summary>Returns a message that ends with the command.</summary>
    public static string Append(string text, string command) => text + Separator + command;

    /// <summary>Returns null if the message has no command.</summary>
    public static (string Text, string Command)? Split(string message)
    {
        ArgumentNullException.ThrowIfNull(message);
        var start = message.LastIndexOf(Separator, StringComparison.Ordinal);
        return start < 0 ? null : (message[..start], message[(start + Separator.Length)..]);
    }
}
