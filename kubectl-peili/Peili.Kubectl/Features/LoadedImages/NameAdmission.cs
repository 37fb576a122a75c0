using System.Text.Json;
using Peili.Delivery;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Finds policies that rewrite or reject a loaded name, by the dry run of a pod in the context's namespace.</summary>
internal static class NameAdmission
{
    /// <summary>Returns a warning; null if the dry run shows no obstacle to this valid name.</summary>
    public static async Task<string?> CheckAsync(Installation installation, ImageReference name, CancellationToken cancellationToken)
    {
        var inNamespace = installation.ContextNamespace;
        var host = name.Registry;

        // Pod Security admits this pod at every level.
        var json = $$$"""
            {
              "metadata": {"generateName": "peili-load-", "namespace": "{{{JsonEncodedText.Encode(inNamespace)}}}"},
              "spec": {
                "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
                "containers": [{
                  "name": "loaded",
                  "image": "{{{name}}}",
                  "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}
                }]
              }
            }
            """;
        try
        {
            var pod = JsonSerializer.Deserialize(json, CoreKinds.RawPod.TypeInfo)!;
            var admitted = await installation.Client.DryRunCreateAsync(CoreKinds.RawPod, pod, cancellationToken);
            var image = admitted.Field("spec").Items("containers").FirstOrDefault(item => item.Text("name") == "loaded").Text("image");
            return image is null || ImageReference.ParseOrNull(image) == name
                ? null
                : $"admission rewrites {name} to {image} in the namespace {inNamespace}, so pods there miss the loaded image. "
                    + $"Exempt {host} from that policy, or load the image under the rewritten name";
        }
        catch (ApiException refusal)
        {
            // Other refusals are not about the name: a quota, a missing label, or a user who may create no pods.
            return refusal.IsRefused && refusal.Message.Contains(host, StringComparison.Ordinal)
                ? $"admission rejects a pod with {name} in the namespace {inNamespace}: {refusal.Message}"
                : null;
        }
    }
}
