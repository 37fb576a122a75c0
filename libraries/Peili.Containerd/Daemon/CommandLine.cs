namespace Peili.Containerd.Daemon;

/// <summary>The flags of a containerd's command line, which Go reads with one dash or two.</summary>
internal sealed class CommandLine
{
    private const string Program = "containerd";
    private const string Shim = "containerd-shim";
    private static readonly string[] s_switches = ["help", "h", "version", "v"];

    private readonly Dictionary<string, string> _flags = new(StringComparer.Ordinal);

    /// <param name="arguments">The program and its arguments.</param>
    public CommandLine(IReadOnlyList<string> arguments)
    {
        IsErased = arguments is [var title] && title.Split(' ') is [var program, _, ..] && IsProgram(Path.GetFileName(program));
        IsContainerd = IsErased || (arguments.Count > 0 && IsProgram(Path.GetFileName(arguments[0].TrimEnd())));
        for (var at = 1; at < arguments.Count && arguments[at] is ['-', _, ..] and not "--"; at++)
        {
            var flag = arguments[at].TrimStart('-');
            var equals = flag.IndexOf('=', StringComparison.Ordinal);
            var name = equals < 0 ? flag : flag[..equals];
            if (equals >= 0)
            {
                _flags[name] = flag[(equals + 1)..];
            }
            else if (!s_switches.Contains(name) && at + 1 < arguments.Count)
            {
                _flags[name] = arguments[++at];
            }
        }
    }

    /// <summary>Whether the program is called containerd, or <c>containerd-2.1</c>, or <c>docker-containerd</c>.</summary>
    public bool IsContainerd { get; }

    /// <summary>True if the process replaced its arguments and environment with a title, as the containerd of k3s does.</summary>
    public bool IsErased { get; }

    /// <summary>The configuration file as it is named there; the default without a name.</summary>
    public string ConfigFile => Flag("config", "c") ?? DaemonStartup.DefaultConfigFile;

    /// <summary>Whether it is named there.</summary>
    public bool IsConfigFileNamed => Flag("config", "c") is not null;

    /// <summary>The socket; null where the configuration names it.</summary>
    public string? Address => Flag("address", "a");

    private static bool IsProgram(string name) =>
        name == Program || name.EndsWith($"-{Program}", StringComparison.Ordinal)
        || (name.StartsWith($"{Program}-", StringComparison.Ordinal) && !name.StartsWith(Shim, StringComparison.Ordinal));

    private string? Flag(string name, string letter) => _flags.GetValueOrDefault(name) ?? _flags.GetValueOrDefault(letter);
}
