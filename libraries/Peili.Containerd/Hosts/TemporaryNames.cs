using System.Text.RegularExpressions;

namespace Peili.Containerd.Hosts;

/// <summary>The random names of <see cref="AtomicFile"/> and <see cref="ProbeFolder"/>.</summary>
public static partial class TemporaryNames
{
    /// <summary>Shortens such paths to the folder that they are in, so that a lasting error keeps its text.</summary>
    public static string RemoveFrom(string message) => Name().Replace(message, string.Empty);

    [GeneratedRegex(
        $@"/({AtomicFile.TemporaryPrefix}[0-9a-f]+|[0-9a-f]+{ProbeFolder.Suffix})[^'\s]*",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Name();
}
