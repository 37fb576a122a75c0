using System.Text.Json.Nodes;
using Peili.Crds.Generator;
using Peili.Kubernetes.Serialization;

namespace Peili.Chart.Generator;

/// <summary>config/legacy: what config/default is, for servers before Kubernetes 1.25.</summary>
internal static class LegacyFiles
{
    private const string Header = "# Made by `make chart` from config/default; do not edit.\n";

    /// <summary>The text of each file, by its name in the folder.</summary>
    /// <param name="config">The folder with the kustomizations.</param>
    public static IReadOnlyDictionary<string, string> Create(string config)
    {
        var files = new Dictionary<string, string>(StringComparer.Ordinal);
        var folder = Path.Combine(config, "default");
        var kustomization = ManifestYaml.Read(Path.Combine(folder, "kustomization.yaml"))[0];
        var resources = kustomization["resources"]!.AsArray().Select(resource => (string)resource!).ToList();
        foreach (var (index, resource) in resources.Index().ToList())
        {
            var path = Path.Combine(folder, resource);
            if (!Directory.Exists(path))
            {
                files[resource] = Header + string.Join("---\n", ManifestYaml.Read(path).Select(manifest => Yaml.Write(OlderServers.Manifest(manifest))));
            }
            else if (Kustomization.Build(path).Any(manifest => !JsonNode.DeepEquals(manifest, OlderServers.Manifest(manifest))))
            {
                // As crds/manifests has one, which `make crds` writes.
                resources[index] = $"{resource}/legacy";
            }
        }

        kustomization["resources"] = new JsonArray([.. resources.Select(resource => JsonValue.Create(resource))]);
        files["kustomization.yaml"] = $"{Header}# All of it, for Kubernetes before 1.25: definitions without rules, which the operator looks after then, and policies of their first version.\n{Yaml.Write(kustomization)}";
        return files;
    }
}
