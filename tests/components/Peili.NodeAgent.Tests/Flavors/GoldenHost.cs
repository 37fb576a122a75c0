using System.Runtime.CompilerServices;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Daemon;
using Peili.Flavors;
using Peili.LocalCluster.Processes;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Hosts;
using YamlDotNet.RepresentationModel;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>A copy of one of the hosts beside this file, which a test may change.</summary>
internal sealed class GoldenHost : IDisposable
{
    private static readonly FlavorCatalog Catalog = FlavorCatalog.BuiltIn;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-golden-");
    private readonly YamlMappingNode _expected;

    public GoldenHost(string name)
    {
        var source = Path.Combine(Folder(), name);
        Command.Run("cp", ["-a", Path.Combine(source, "root"), _folder.FullName]).OutputOrThrow($"copy the host {name}");
        var yaml = new YamlStream();
        yaml.Load(new StringReader(File.ReadAllText(Path.Combine(source, "expected.yaml"))));
        _expected = (YamlMappingNode)yaml.Documents[0].RootNode;
        Root = new HostRoot(Path.Combine(_folder.FullName, "root"));
        Release = ReleaseNumber.TryParse(Text("containerd"), out var release) ? release : null;
        var named = Text("named") == "true";
        Flavor = named ? Catalog.Get(Text("flavor")!) : Catalog.Detect(new HostFacts(Root));
    }

    public static IEnumerable<string> Names => Directory.EnumerateDirectories(Folder()).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal);

    public HostRoot Root { get; }

    /// <summary>As the host's files tell it.</summary>
    public Flavor Flavor { get; }

    public ReleaseNumber? Release { get; init; }

    public bool KeepsLayers { get; init; } = true;

    public bool IsLayerDiskFull { get; init; }

    public Uri Agent { get; init; } = new("http://127.0.0.1:29950");

    /// <summary>The registries of a running agent that cannot write the hosts files; none for a command.</summary>
    public IReadOnlyCollection<string> MirroredRegistries { get; init; } = [];

    public string ExpectedFlavor => Text("flavor")!;

    public FlavorVerdict ExpectedVerdict => Enum.Parse<FlavorVerdict>(Text("verdict")!);

    public IReadOnlyList<string> ExpectedFindings => [.. ((YamlSequenceNode)_expected["findings"]).Select(finding => ((YamlScalarNode)finding).Value!)];

    /// <summary>What one of the remedies says; null where nothing is to be done.</summary>
    public string? ExpectedRemedy => Text("remedy");

    public string StatePath => Path.Combine(_folder.FullName, "state");

    public CheckReport Check(DaemonStartup? startup = null, DaemonAnswers? daemon = null, string? hosts = null) => NodeCheck.Run(new()
    {
        Host = Root,
        Flavor = Flavor,
        Release = Release,
        KeepsLayers = KeepsLayers,
        IsLayerDiskFull = IsLayerDiskFull,
        MirroredRegistries = MirroredRegistries,
        Startup = startup,
        Daemon = daemon,
        SocketPath = Flavor.Paths.Socket ?? "",
        HostsDirectory = hosts ?? Flavor.Paths.Hosts ?? "",
        Agent = Agent,
    });

    public string Read(string path) => File.ReadAllText(Root.At(path));

    public void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Root.At(path))!);
        File.WriteAllText(Root.At(path), text);
    }

    /// <summary>Returns the path of a file that lies beside the root of a host.</summary>
    public static string SourceOf(string name, string path) => Path.Combine(Folder(), name, path);

    public void Dispose() => _folder.Delete(recursive: true);

    private string? Text(string key) => _expected.Children.TryGetValue(key, out var value) ? ((YamlScalarNode)value).Value : null;

    private static string Folder([CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, "Hosts");
}
