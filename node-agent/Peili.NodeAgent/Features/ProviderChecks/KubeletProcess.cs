namespace Peili.NodeAgent.Features.ProviderChecks;

/// <summary>
/// Reads kubelet's command line, the only place that can name a credential provider. The provider's own configuration is out of reach:
/// the agent's pod does not mount it.
/// </summary>
/// <param name="processes">The folder <c>/proc</c>.</param>
internal sealed class KubeletProcess(string processes)
{
    private const string Flag = "--image-credential-provider-config";

    /// <summary>Returns true if a kubelet runs with a credential provider.</summary>
    public bool HasProvider() => Directory.EnumerateDirectories(processes)
        .Where(folder => char.IsAsciiDigit(Path.GetFileName(folder)[0]) && Read(folder, "comm") == "kubelet\n")
        .Any(folder => NamesProvider(Read(folder, "cmdline").Split('\0')));

    /// <summary>The last occurrence of a flag counts, and an empty value turns the provider off.</summary>
    private static bool NamesProvider(string[] arguments)
    {
        var words = arguments.SelectMany(argument => argument.Split('=', 2)).ToList();
        var position = words.LastIndexOf(Flag);
        return position >= 0 && words.ElementAtOrDefault(position + 1) is [_, ..];
    }

    private static string Read(string folder, string file)
    {
        try
        {
            return File.ReadAllText(Path.Combine(folder, file));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or is hidden from this one.
            return "";
        }
    }
}
