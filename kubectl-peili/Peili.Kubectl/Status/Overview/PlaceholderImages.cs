using System.Text.Json;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Serialization;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>The warning about the default names of Peili's images. Whoever serves their domain could run code on every node.</summary>
internal static class PlaceholderImages
{
    public const string Registry = "peili.dev";

    private const string Remedy = "Push the images to your registry, and name it in the chart's imageRegistry or in "
        + "kubectl peili install --registry. Change spec.agent.image too, if it is set.";

    /// <summary>Returns the warning if a pod of the installation, or one that it would create, may pull from that domain.</summary>
    public static IEnumerable<Problem> Find(Deployment? @operator, IEnumerable<Pod> pods, IEnumerable<RegistryMirror> mirrors)
    {
        var template = (@operator?.Spec?.Template ?? default).Field("spec").Items("containers").ToList();
        var ofTemplate = template.Where(container => container.Text("imagePullPolicy") != "Never")
            .Select(container => container.Text("image"));
        var ofPods = pods.SelectMany(pod => pod.Spec?.Containers ?? []).Where(container => container.ImagePullPolicy != "Never")
            .Select(container => container.Image);

        // The operator creates pods of these images with the policy IfNotPresent.
        var ofAgents = template.SelectMany(DefaultAgentImageOf).Concat(mirrors.Select(mirror => mirror.Status?.AgentImage));
        var names = ofTemplate.Concat(ofPods).Concat(ofAgents).OfType<string>().Where(IsPlaceholder).Order(StringComparer.Ordinal);
        var text = $"Warning: the project runs no registry at {Registry}, and a node that lacks these images would pull them from there";
        return NameList.Note(text, names).Select(note => new Problem(false, note, Remedy));
    }

    private static IEnumerable<string?> DefaultAgentImageOf(JsonElement container) =>
        container.Items("env").Where(variable => variable.Text("name") == "PEILI_AGENT_IMAGE").Select(variable => variable.Text("value"));

    private static bool IsPlaceholder(string image) =>
        string.Equals(ImageReference.ParseOrNull(image)?.Registry, Registry, StringComparison.OrdinalIgnoreCase);
}
