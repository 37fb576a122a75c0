namespace Peili.Containerd.Daemon;

/// <summary>A service's settings from the unit files of a host, whose systemd need not be reached: the unit, then its drop-ins.</summary>
internal sealed class SystemdUnit
{
    private const string Service = "Service";
    private const string Manager = "Manager";
    private const string PartPrefix = "CONTAINERD_";

    /// <summary>The folders in which systemd looks, the one that wins first.</summary>
    private static readonly string[] s_folders =
    [
        "/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient", "/etc/systemd/system", "/run/systemd/system",
        "/run/systemd/generator", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system", "/run/systemd/generator.late",
    ];

    private static readonly string[] s_managerFolders = ["/etc/systemd", "/run/systemd", "/usr/local/lib/systemd", "/usr/lib/systemd", "/lib/systemd"];

    private readonly HostRoot _host;
    private readonly IReadOnlyList<(string Key, string Value)> _settings;

    private SystemdUnit(HostRoot host, IReadOnlyList<(string Key, string Value)> settings) => (_host, _settings) = (host, settings);

    /// <summary>Whether it starts another program, such as a shell, that can start containerd with another configuration file than the usual one.</summary>
    public bool HidesConfigFile
    {
        get
        {
            if (Containerd is not null || List("ExecStart") is not [.., var command] || command.Contains(DaemonStartup.DefaultConfigFile, StringComparison.Ordinal))
            {
                return false;
            }

            var name = command.IndexOf("containerd", StringComparison.Ordinal);
            return name < 0 || command.AsSpan(name).Contains(" -c", StringComparison.Ordinal) || command.AsSpan(name).Contains(" --c", StringComparison.Ordinal);
        }
    }

    /// <summary>The containerd that it starts; null when it starts something else, or its files do not show what.</summary>
    public CommandLine? Containerd
    {
        get
        {
            var variables = Variables;
            var words = List("ExecStart").Select(command => SystemdText.Words(command.TrimStart('@', '-', ':', '+', '!'))).LastOrDefault() ?? [];
            var command = words.SelectMany((word, index) => index == 0 ? [word] : SystemdText.Expanded(word, variables));

            // Such as `/usr/bin/env PATH=/opt/bin containerd`.
            command = Path.GetFileName(words.FirstOrDefault()) == "env" ? command.Skip(1).SkipWhile(word => word.Contains('=')) : command;
            return new CommandLine([.. command]) is { IsContainerd: true } containerd ? containerd : null;
        }
    }

    /// <summary>
    /// The variables that containerd is started with. k3s, RKE2 and k0s, which start it as a part of theirs, give it <c>CONTAINERD_HTTP_PROXY</c> of their own
    /// as <c>HTTP_PROXY</c>, and so on.
    /// </summary>
    public IReadOnlyDictionary<string, string> Environment
    {
        get
        {
            var variables = Variables;
            foreach (var (name, value) in Containerd is null ? variables.Where(variable => variable.Key.StartsWith(PartPrefix, StringComparison.Ordinal)).ToArray() : [])
            {
                variables.Remove(name);
                variables[name[PartPrefix.Length..]] = value;
            }

            variables.Remove(string.Empty);
            return variables;
        }
    }

    /// <summary>The variables that the service is started with, those that the manager gives to every service among them.</summary>
    private Dictionary<string, string> Variables
    {
        get
        {
            var variables = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var (name, value) in ManagerVariables().Concat(List("Environment").SelectMany(SystemdText.Words).Select(Assignment)).Concat(List("EnvironmentFile").SelectMany(VariablesOf)))
            {
                variables[name] = value;
            }

            foreach (var unset in List("UnsetEnvironment").SelectMany(SystemdText.Words).Select(Assignment).Where(unset => unset.Value.Length == 0 || variables.GetValueOrDefault(unset.Name) == unset.Value))
            {
                variables.Remove(unset.Name);
            }

            return variables;
        }
    }

    /// <summary>Reads a unit; null when no file of it can be seen. In a container its drop-ins may be there alone.</summary>
    /// <exception cref="IOException">A file of it cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not read it.</exception>
    public static SystemdUnit? Find(HostRoot host, string name)
    {
        string[] main = [.. s_folders.Select(folder => host.At($"{folder}/{name}")).Where(File.Exists).Take(1)];
        string[] dropIns = [.. DropIns(host, s_folders, $"{name}.d")];
        return main.Length + dropIns.Length == 0 ? null
            : new SystemdUnit(host, [.. main.Concat(DropIns(host, s_folders, "service.d")).Concat(dropIns).SelectMany(file => SystemdText.Settings(File.ReadAllText(file), Service))]);
    }

    /// <summary>A file in a folder that wins stands in for all of its name; they are read in the order of their names.</summary>
    private static IEnumerable<string> DropIns(HostRoot host, string[] folders, string name) => folders
        .Select(folder => host.At($"{folder}/{name}")).Where(Directory.Exists).SelectMany(folder => Directory.EnumerateFiles(folder, "*.conf"))
        .DistinctBy(Path.GetFileName).OrderBy(Path.GetFileName, StringComparer.Ordinal).Select(file => host.At(host.HostPath(file))).Where(File.Exists);

    private IEnumerable<(string Name, string Value)> ManagerVariables() =>
        new[] { s_managerFolders.Select(folder => _host.At($"{folder}/system.conf")).FirstOrDefault(File.Exists) }.OfType<string>()
            .Concat(DropIns(_host, s_managerFolders, "system.conf.d"))
            .SelectMany(file => SystemdText.Settings(File.ReadAllText(file), Manager)).Where(setting => setting.Key == "DefaultEnvironment")
            .SelectMany(setting => SystemdText.Words(setting.Value)).Select(Assignment);

    /// <summary>A setting's values; an empty one takes those before it back.</summary>
    private List<string> List(string key)
    {
        var values = new List<string>();
        foreach (var (_, value) in _settings.Where(setting => setting.Key == key))
        {
            if (value.Length == 0)
            {
                values.Clear();
            }
            else
            {
                values.Add(value);
            }
        }

        return values;
    }

    private IEnumerable<(string Name, string Value)> VariablesOf(string file)
    {
        var path = _host.At(SystemdText.Unescaped(file.TrimStart('-')));
        return File.Exists(path) ? SystemdText.Variables(File.ReadAllText(path)) : [];
    }

    private static (string Name, string Value) Assignment(string word)
    {
        var equals = word.IndexOf('=', StringComparison.Ordinal);
        return equals < 0 ? (word, string.Empty) : (word[..equals], word[(equals + 1)..]);
    }
}
