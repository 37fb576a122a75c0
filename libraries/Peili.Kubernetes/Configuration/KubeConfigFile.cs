using k8s.Exceptions;
using Peili.Shared;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Peili.Kubernetes.Configuration;

/// <summary>
/// Splits a kubeconfig file into its entries. KubernetesClient reads only those in use: it rejects a whole file for an empty entry or
/// a second document, and has no limit on size or depth.
/// </summary>
internal static class KubeConfigFile
{
    /// <summary>Above the default, because a kubeconfig can hold the certificates of hundreds of clusters.</summary>
    private const int MaxLength = 16 * 1024 * 1024;

    /// <exception cref="KubeConfigException">It cannot be read, or is no kubeconfig.</exception>
    public static KubeConfig Read(string path)
    {
        try
        {
            return Directory.Exists(path) ? throw new KubeConfigException($"{path}: is a folder: name a kubeconfig in it")
                : Parse(path, BoundedYamlParser.ReadFile(path, MaxLength));
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new KubeConfigException($"{path}: there is no such file", exception);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new KubeConfigException($"{path}: this user may not read it: be its owner, or name a copy of your own", exception);
        }
        catch (IOException exception)
        {
            throw new KubeConfigException($"{path}: cannot be read: {exception.Message}", exception);
        }
    }

    /// <param name="path">Where the text is from: paths in it are relative to this file's folder.</param>
    /// <param name="text">YAML, or JSON, which is YAML.</param>
    /// <exception cref="KubeConfigException">It is no kubeconfig.</exception>
    public static KubeConfig Parse(string path, string text)
    {
        var yaml = new YamlStream();
        try
        {
            yaml.Load(new BoundedYamlParser(text));
        }
        catch (YamlException exception)
        {
            var (line, reason) = Explain(exception, text.Split('\n'));
            throw new KubeConfigException($"{path}:{line}: is not YAML: {reason}", exception);
        }

        // kubectl reads the first document, too.
        return yaml.Documents is [{ RootNode: var root }, ..]
            ? Read(path, new YamlFields(path, "", root))
            : new KubeConfig { Files = [path] };
    }

    private static KubeConfig Read(string path, YamlFields fields) => new()
    {
        Files = [path],
        CurrentContext = fields.Optional("current-context"),
        Clusters = Named(fields, "clusters", "cluster"),
        Users = Named(fields, "users", "user"),
        Contexts = Named(fields, "contexts", "context"),
    };

    private static Dictionary<string, Func<YamlFields>> Named(YamlFields fields, string list, string content)
    {
        var entries = new Dictionary<string, Func<YamlFields>>(StringComparer.Ordinal);
        foreach (var entry in fields.Children(list))
        {
            // An entry that is empty, as editors and scripts leave them, names nothing.
            if (entry.Optional("name") is { } name)
            {
                entries.TryAdd(name, () => entry.Child(content) ?? throw entry.Wrong(content, "must be set"));
            }
        }

        return entries;
    }

    // What YamlDotNet says of a tab helps nobody to find it, and is told of the line before or after.
    private static (long Line, string Reason) Explain(YamlException exception, string[] lines)
    {
        var line = exception.Start.Line;
        var tab = new[] { line, line + 1, line - 1 }.FirstOrDefault(near => near > 0 && near <= lines.Length && lines[near - 1].TakeWhile(char.IsWhiteSpace).Contains('\t'));
        return tab > 0 ? (tab, "the line begins with a tab, must be spaces") : (line, exception.Message);
    }
}
