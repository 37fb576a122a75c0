using System.Reflection;

namespace Peili.Flavors;

/// <summary>Every flavor, highest priority first.</summary>
public sealed class FlavorCatalog
{
    /// <summary>The name of the flavor of plain containerd.</summary>
    public const string UnknownName = "unknown";

    /// <summary>Plugins before 0.9.0 print this name for <see cref="Unknown"/>, so users have copied it.</summary>
    private const string UnknownAlias = "generic";

    private static readonly Lazy<FlavorCatalog> s_builtIn = new(ReadBuiltIn);

    private FlavorCatalog(IReadOnlyList<Flavor> flavors) => Flavors = flavors;

    /// <summary>The flavors that the library carries, read at the first use.</summary>
    /// <exception cref="FlavorException">A file is wrong.</exception>
    public static FlavorCatalog BuiltIn => s_builtIn.Value;

    /// <summary>The flavors, highest priority first.</summary>
    public IReadOnlyList<Flavor> Flavors { get; }

    /// <summary>The flavor of a node that no other flavor's rules match.</summary>
    public Flavor Unknown => Get(UnknownName);

    /// <summary>Makes a catalog of these flavors.</summary>
    /// <exception cref="FlavorException">Two have the same name or priority, or <c>unknown</c> is missing.</exception>
    public static FlavorCatalog Create(IEnumerable<Flavor> flavors)
    {
        List<Flavor> sorted = [.. flavors.OrderByDescending(flavor => flavor.Priority)];
        foreach (var (first, second) in sorted.Zip(sorted.Skip(1)))
        {
            if (first.Priority == second.Priority)
            {
                throw new FlavorException($"{first.Name} and {second.Name} both have priority {first.Priority}; priorities must differ");
            }
        }

        if (sorted.GroupBy(flavor => flavor.Name, StringComparer.Ordinal).FirstOrDefault(group => group.Count() > 1) is { } twice)
        {
            throw new FlavorException($"there are two flavors named {twice.Key}");
        }

        var common = new FlavorCatalog(sorted).Unknown.StepTemplates;
        return new FlavorCatalog([.. sorted.Select(flavor => flavor with { CommonStepTemplates = common })]);
    }

    /// <summary>The flavor of this name.</summary>
    /// <exception cref="FlavorException">There is none; the message lists those there are.</exception>
    public Flavor Get(string name) => Flavors.FirstOrDefault(flavor => flavor.Name == (name == UnknownAlias ? UnknownName : name))
        ?? throw new FlavorException(
            $"\"{name}\" is not a flavor; valid names are {string.Join(", ", Flavors.Select(flavor => flavor.Name).Order(StringComparer.Ordinal))}");

    /// <summary>The flavor of a label's value; <see cref="Unknown"/> without one, or for one that only another release knows.</summary>
    public Flavor GetOrUnknown(string? name) => Flavors.FirstOrDefault(flavor => flavor.Name == name) ?? Unknown;

    /// <summary>The flavor of a node by its Node object.</summary>
    public Flavor Detect(NodeFacts node) => Flavors.FirstOrDefault(flavor => flavor.NodeRules.Any(rule => rule.Matches(node))) ?? Unknown;

    /// <summary>The flavor of those nodes of a cluster whose own Node objects match no flavor.</summary>
    public Flavor DetectCluster(IEnumerable<NodeFacts> nodes) =>
        Flavors.FirstOrDefault(flavor => flavor.ClusterRules.Any(rule => nodes.Any(rule.Matches))) ?? Unknown;

    /// <summary>The flavor of a node by its files.</summary>
    public Flavor Detect(IHostFacts host) => Flavors.FirstOrDefault(flavor => flavor.HostRules.Any(rule => rule.Matches(host))) ?? Unknown;

    private static FlavorCatalog ReadBuiltIn()
    {
        var assembly = typeof(FlavorCatalog).Assembly;
        return Create(assembly.GetManifestResourceNames().Select(name => FlavorFile.Parse(name, ReadResource(assembly, name))));
    }

    private static string ReadResource(Assembly assembly, string name)
    {
        using var reader = new StreamReader(assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
