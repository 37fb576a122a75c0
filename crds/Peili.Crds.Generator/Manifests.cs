using System.Text.Json;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Crds.Generator;

/// <summary>The manifests of all kinds.</summary>
internal static class Manifests
{
    private const string Header = "# Made by `make crds` from the records of crds/Peili.Crds; do not edit.\n";

    /// <summary>The text of each file, by its path.</summary>
    public static IReadOnlyDictionary<string, string> All { get; } =
        FilesOf(Of(CrdKinds.RegistryMirror)).Concat(FilesOf(Of(CrdKinds.NodeMirrorStatus))).Concat(FilesOf(Of(CrdKinds.ImageSet)))
            .Concat(FilesOf(Of(CrdKinds.LoadedImage))).ToDictionary();

    /// <summary>The manifest of a kind.</summary>
    public static Definition Of<T>(ResourceKind<T> kind)
        where T : ApiObject, new()
    {
        var defaults = JsonSerializer.SerializeToNode(new T(), kind.TypeInfo)!.AsObject();
        return new Definition(kind.Group, kind.Version, kind.Plural, kind.Kind, typeof(T), SchemaBuilder.Root(typeof(T), defaults));
    }

    private static IEnumerable<KeyValuePair<string, string>> FilesOf(Definition definition)
    {
        var name = $"{definition.Group}_{definition.Plural}.yaml";
        var json = definition.ToJson();
        return [new(name, Header + Yaml.Write(json)), new($"legacy/{name}", Header + Yaml.Write(OlderServers.Manifest(json)))];
    }
}
