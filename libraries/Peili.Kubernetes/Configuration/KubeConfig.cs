using k8s.Exceptions;

namespace Peili.Kubernetes.Configuration;

/// <summary>One or several kubeconfig files: clusters, users, and contexts that join them.</summary>
public sealed record KubeConfig
{
    /// <summary>The context that is meant where none is said.</summary>
    public string? CurrentContext { get; init; }

    /// <summary>The names of its contexts.</summary>
    public IEnumerable<string> ContextNames => Contexts.Keys;

    internal IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>Its files, as KUBECONFIG would name them.</summary>
    internal string Source => string.Join(Path.PathSeparator, Files);

    // What is wrong with an entry that nobody uses must not hinder those who use another.
    internal IReadOnlyDictionary<string, Func<YamlFields>> Clusters { get; init; } = new Dictionary<string, Func<YamlFields>>();

    internal IReadOnlyDictionary<string, Func<YamlFields>> Users { get; init; } = new Dictionary<string, Func<YamlFields>>();

    internal IReadOnlyDictionary<string, Func<YamlFields>> Contexts { get; init; } = new Dictionary<string, Func<YamlFields>>();

    /// <summary>Reads one file.</summary>
    /// <exception cref="KubeConfigException">It cannot be read, or is no kubeconfig.</exception>
    public static KubeConfig Load(string path) => KubeConfigFile.Read(path);

    /// <summary>
    /// Reads what KUBECONFIG names: files, joined by colons. The first to say something counts; files that are missing are left out.
    /// </summary>
    /// <exception cref="KubeConfigException">One cannot be read or is no kubeconfig, or there is none.</exception>
    public static KubeConfig LoadList(string paths)
    {
        if (paths.Contains('\n', StringComparison.Ordinal))
        {
            // It has secrets, which are not to be repeated.
            throw new KubeConfigException("KUBECONFIG holds a kubeconfig, must name its file: write it to one");
        }

        var files = paths.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries).Where(Path.Exists).ToList();
        return files.Count == 0
            ? throw new KubeConfigException($"KUBECONFIG names no file that exists: {paths}")
            : LoadAll(files);
    }

    /// <summary>Reads what kubectl reads where no file is named: what KUBECONFIG names, else ~/.kube/config; null where there is neither.</summary>
    /// <exception cref="KubeConfigException">One cannot be read or is no kubeconfig, or KUBECONFIG names none that exists.</exception>
    public static KubeConfig? LoadDefault()
    {
        if (Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 } paths)
        {
            return LoadList(paths);
        }

        var file = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".kube", "config");
        return File.Exists(file) ? Load(file) : null;
    }

    /// <summary>The server, the caller and the namespace of a context.</summary>
    /// <param name="context">Its name; null for the current one.</param>
    /// <param name="time">The clock of tokens.</param>
    /// <exception cref="KubeConfigException">It is missing or wrong, or what it names is.</exception>
    internal ClusterConfiguration Resolve(string? context, TimeProvider time)
    {
        if (Contexts.Count == 0)
        {
            throw new KubeConfigException($"{Source} has no contexts: it is empty, or no kubeconfig");
        }

        var name = context ?? CurrentContext ?? throw new KubeConfigException($"{Source} has no current-context: name one with --context ({NamesOf(Contexts)})");
        var found = GetContext(name);
        var cluster = Follow(found, "cluster", Clusters) ?? throw found.Wrong("cluster", "must be set");
        var user = UserOf(name);
        var configuration = KubeConfigContext.Resolve(found.Optional("namespace"), cluster, user, time);
        var hasProvider = user?.Child("auth-provider")?.Names.Any() == true;
        if (hasProvider && configuration is { AccessToken: null, TokenProvider: null, Username: null })
        {
            configuration.TokenProvider = new OidcCredentials(this, name, time);
        }

        return configuration;
    }

    /// <summary>Returns the entry of a context's user; null if it has none.</summary>
    internal YamlFields? UserOf(string context) => Follow(GetContext(context), "user", Users);

    /// <summary>Reads the same files again.</summary>
    internal KubeConfig Reload() => LoadAll(Files);

    private static KubeConfig LoadAll(IEnumerable<string> files) => files.Select(Load).Aggregate((first, next) => first.Merge(next));

    private YamlFields GetContext(string name) => Contexts.TryGetValue(name, out var entry)
        ? entry()
        : throw new KubeConfigException($"{Source} has no context \"{name}\"; it has: {NamesOf(Contexts)}");

    private static string NamesOf(IReadOnlyDictionary<string, Func<YamlFields>> entries) =>
        entries.Count == 0 ? "none" : string.Join(", ", entries.Keys.Order(StringComparer.Ordinal));

    private static YamlFields? Follow(YamlFields context, string field, IReadOnlyDictionary<string, Func<YamlFields>> entries) =>
        context.Optional(field) is not { } name ? null
        : entries.TryGetValue(name, out var entry) ? entry()
        : throw context.Wrong(field, $"is \"{name}\", which is none of the {field}s: {NamesOf(entries)}");

    private KubeConfig Merge(KubeConfig next) => new()
    {
        Files = [.. Files, .. next.Files],
        CurrentContext = CurrentContext ?? next.CurrentContext,
        Clusters = Union(Clusters, next.Clusters),
        Users = Union(Users, next.Users),
        Contexts = Union(Contexts, next.Contexts),
    };

    private static Dictionary<string, T> Union<T>(IReadOnlyDictionary<string, T> first, IReadOnlyDictionary<string, T> next) =>
        first.Concat(next.Where(entry => !first.ContainsKey(entry.Key))).ToDictionary();
}
