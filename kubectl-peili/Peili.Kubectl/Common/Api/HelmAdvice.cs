using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Common.Api;

/// <summary>Advice for a RegistryMirror from the Helm chart. Its values override a patch in the next upgrade.</summary>
internal static class HelmAdvice
{
    private const string ReleaseAnnotation = "meta.helm.sh/release-name";

    /// <summary>The chart writes it also where no release exists, as under Argo CD.</summary>
    private const string ValuesAnnotation = "peili.dev/helm-values";

    /// <summary>A RegistryMirror from kubectl would make each upgrade fail whose values name it.</summary>
    public const string CreateMirror = "Set registryMirrors.default.mode to Mirror in your Helm values, and run helm upgrade with them. "
        + "Without a values file, repeat your helm install as helm upgrade, and add --set registryMirrors.default.mode=Mirror";

    public static bool IsReleased(ApiObject item) => item.Metadata.Annotations?.ContainsKey(ReleaseAnnotation) == true;

    public static bool IsManaged(RegistryMirror mirror) =>
        IsReleased(mirror) || mirror.Metadata.Annotations?.ContainsKey(ValuesAnnotation) == true;

    /// <summary>Returns true if the values name the prefixes of loaded images, or if an older chart has not recorded them.</summary>
    public static bool MayResetPrefixes(RegistryMirror mirror)
    {
        var values = mirror.Metadata.Annotations?.GetValueOrDefault(ValuesAnnotation);
        return IsManaged(mirror) && (values is null || values.Contains("\"prefixes\":[", StringComparison.Ordinal));
    }

    /// <summary>Describes the values that set these fields of the spec.</summary>
    public static string SetValues(RegistryMirror mirror, JsonObject spec)
    {
        var values = string.Join(" and ", Flatten($"registryMirrors.{mirror.Key.Name}", spec));
        return $"Set {values} in your Helm values, and run helm upgrade with them";
    }

    private static IEnumerable<string> Flatten(string path, JsonNode value) => value switch
    {
        JsonObject section => section.SelectMany(field => Flatten($"{path}.{field.Key}", field.Value!)),
        JsonArray list => [$"{path} to {list.ToJsonString()}"],
        _ => [$"{path} to {value}"],
    };
}
