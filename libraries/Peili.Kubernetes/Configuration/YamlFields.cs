using System.Buffers.Text;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Exceptions;
using k8s.KubeConfigModels;
using Peili.Kubernetes.Serialization;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Peili.Kubernetes.Configuration;

/// <summary>The fields of one mapping of a kubeconfig. Fields that nobody asks for are left alone, as every client does.</summary>
internal sealed class YamlFields
{
    private readonly string _file;
    private readonly YamlNode _node;
    private readonly string _path;

    public YamlFields(string file, string path, YamlNode node)
    {
        (_file, _path, _node) = (file, path, node);
        if (node is not (YamlMappingNode or YamlScalarNode { Value: null or "" or "~" or "null" }))
        {
            throw new KubeConfigException($"{Place} must be a mapping");
        }
    }

    private YamlMappingNode? Mapping => _node as YamlMappingNode;

    public string? Optional(string name) => Find(name) switch
    {
        null => null,
        YamlScalarNode { Style: ScalarStyle.Plain, Value: null or "" or "~" or "null" } => null,
        YamlScalarNode { Value.Length: 0 } => null,
        YamlScalarNode scalar => scalar.Value,
        _ => throw Wrong(name, "must be text"),
    };

    public string Required(string name) => Optional(name) ?? throw Wrong(name, "must be set");

    /// <summary>A bearer token, without the white space around it.</summary>
    public string? Token(string name)
    {
        if (Optional(name)?.Trim() is not { Length: > 0 } token)
        {
            return null;
        }

        return Credential.IsToken(token) ? token : throw Wrong(name, "must be one word");
    }

    /// <summary>A value of any kind, as JSON.</summary>
    public JsonNode? Json(string name) => Find(name) is { } node ? ManifestYaml.ToJson(node) : null;

    /// <summary>Has KubernetesClient read these fields, as the only entry of a kubeconfig.</summary>
    /// <param name="kind">The kind of entry: cluster or user.</param>
    /// <param name="names">The fields. Empty ones are left out.</param>
    public K8SConfiguration Load(string kind, params string[] names)
    {
        var entry = new YamlMappingNode { { "name", kind }, { kind, Select(names) } };
        using var text = new StringWriter();
        new YamlStream(new YamlDocument(new YamlMappingNode { { $"{kind}s", new YamlSequenceNode(entry) } }))
            .Save(text, assignAnchors: false);
        try
        {
            using var stream = new MemoryStream(Encoding.UTF8.GetBytes(text.ToString()));
            return KubernetesClientConfiguration.LoadKubeConfig(stream);
        }
        catch (YamlException exception)
        {
            throw new KubeConfigException($"{Place} has a field of the wrong type: {exception.GetBaseException().Message}", exception);
        }
    }

    /// <summary>A URL with one of these schemes; the first is that of one without.</summary>
    public Uri? Address(string name, params ReadOnlySpan<string> schemes)
    {
        if (Optional(name) is not { } text)
        {
            return null;
        }

        var whole = text.Contains("://", StringComparison.Ordinal) ? text : $"{schemes[0]}://{text}";
        return Uri.TryCreate(whole, UriKind.Absolute, out var address) && address.Host.Length > 0 && schemes.Contains(address.Scheme)
            ? address
            : throw Wrong(name, $"is {text}, must be a URL with a host ({string.Join("://, ", schemes!)}://)");
    }

    /// <summary>A path, relative to the file's own folder.</summary>
    public string? PathTo(string name) =>
        Optional(name) is { } path ? Path.Combine(Path.GetDirectoryName(Path.GetFullPath(_file))!, path) : null;

    /// <summary>The text that stands there in base64, without the byte order mark that editors on Windows begin files with.</summary>
    public string? Data(string name) =>
        Optional(name) is not { } text ? null
        : Base64.IsValid(text) ? ReadText(Convert.FromBase64String(text))
        : throw Wrong(name, "must be base64");

    public YamlFields? Child(string name) => Find(name) is { } node ? new YamlFields(_file, At(name), node) : null;

    public IEnumerable<YamlFields> Children(string name) => Items(name).Select((item, index) => new YamlFields(_file, $"{At(name)}[{index}]", item));

    public IReadOnlyList<string> Texts(string name) =>
        [.. Items(name).Select(item => item is YamlScalarNode { Value: { } value } ? value : throw Wrong(name, "must be a list of texts"))];

    public IEnumerable<string> Names => Mapping?.Children.Keys.OfType<YamlScalarNode>().Select(key => key.Value ?? "") ?? [];

    /// <summary>File, line and path of this mapping.</summary>
    public string Place => PlaceOf(_path, _node);

    public KubeConfigException Wrong(string name, string message, Exception? innerException = null) => new($"{PlaceOf(At(name), Find(name) ?? _node)} {message}", innerException);

    private static string ReadText(byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content));
        return reader.ReadToEnd();
    }

    private string PlaceOf(string path, YamlNode node) => $"{_file}:{node.Start.Line}:{(path.Length > 0 ? " " : "")}{path}";

    private string At(string name) => _path.Length == 0 ? name : $"{_path}.{name}";

    /// <summary>Returns these fields, at every depth without the empty and the unknown ones, which kubectl ignores.</summary>
    private YamlMappingNode Select(params string[] names) => new(names
        .Where(name => Find(name) is { } node && (node is not YamlScalarNode || Optional(name) is not null))
        .Select(name => KeyValuePair.Create<YamlNode, YamlNode>(name, (name, Find(name)!) switch
        {
            ("exec", YamlMappingNode) => Child(name)!.Select("apiVersion", "command", "args", "env", "installHint", "provideClusterInfo"),
            ("env", YamlSequenceNode) => new YamlSequenceNode(Children(name).Select(variable => variable.Select("name", "value"))),
            (_, var node) => node,
        })));

    private YamlNode? Find(string name) => Find(_node, name);

    /// <summary>Also looks into what a merge key names: a mapping, or a list of them. The parser has refused cycles.</summary>
    private static YamlNode? Find(YamlNode node, string name)
    {
        if (node is YamlSequenceNode merged)
        {
            return merged.Select(item => Find(item, name)).FirstOrDefault(found => found is not null);
        }

        if (node is not YamlMappingNode mapping)
        {
            return null;
        }

        if (mapping.Children.TryGetValue(new YamlScalarNode(name), out var own))
        {
            return own;
        }

        return mapping.Children.TryGetValue(new YamlScalarNode("<<"), out var source) ? Find(source, name) : null;
    }

    private YamlSequenceNode Items(string name) => Find(name) switch
    {
        null or YamlScalarNode { Value: null or "" or "~" or "null" } => new YamlSequenceNode(),
        YamlSequenceNode list => list,
        _ => throw Wrong(name, "must be a list"),
    };
}
