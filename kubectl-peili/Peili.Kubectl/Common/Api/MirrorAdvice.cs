using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Common.Api;

/// <summary>Advice on changing a RegistryMirror, for the way it was installed.</summary>
internal static class MirrorAdvice
{
    /// <summary>Returns the Helm values or the command that set these fields of the spec.</summary>
    public static string Change(RegistryMirror mirror, JsonObject spec, string kubectl = "kubectl") => HelmAdvice.IsManaged(mirror)
        ? HelmAdvice.SetValues(mirror, spec)
        : $"{kubectl} patch registrymirror {mirror.Key.Name} --type=merge -p '{{\"spec\":{spec.ToJsonString()}}}'";

    /// <summary>Returns the way to turn mirroring on, as docs/install.md has it.</summary>
    public static string TurnOn(RegistryMirror mirror, string inNamespace)
    {
        var wait = $"kubectl wait registrymirror {mirror.Key.Name} --for=condition=Ready --timeout=10m";
        if (HelmAdvice.IsManaged(mirror))
        {
            return $"{HelmAdvice.SetValues(mirror, new JsonObject { ["mode"] = nameof(MirrorMode.Mirror) })}. Then run: {wait}";
        }

        return HasModeFromPlugin(mirror)
            ? TurnOnWithPlugin(inNamespace)
            : $"Set spec.mode to Mirror in the RegistryMirror's manifest, and apply it. Then run: {wait}";
    }

    public static string TurnOnWithPlugin(string inNamespace) => inNamespace == Installation.DefaultNamespace
        ? $"{Advice.Install} --mode Mirror"
        : $"{Advice.Install} --mode Mirror --namespace {inNamespace}";

    private static bool HasModeFromPlugin(RegistryMirror mirror) =>
        mirror.Metadata.Unknown is { } fields && fields.TryGetValue("managedFields", out var entries)
        && entries.Items().Any(entry => entry.Text("manager") == Installation.FieldManager && OwnsMode(entry));

    private static bool OwnsMode(JsonElement entry) =>
        entry.Field("fieldsV1").Field("f:spec").Field("f:mode").ValueKind == JsonValueKind.Object;
}
