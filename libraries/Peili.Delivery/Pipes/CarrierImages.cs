using System.Text.Json;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Delivery.Pipes;

/// <summary>Chooses the image in which a pipe pod runs.</summary>
internal static class CarrierImages
{
    /// <summary>No node has this image. A pod with it still makes containerd pull the sandbox image, if a registry is reachable.</summary>
    public const string Placeholder = "peili.invalid/none:none";

    /// <summary>
    /// The images in a Node's status, the best first: the sandbox image, which is never removed and needs no credentials, then the
    /// smallest. Peili's own come last, because the pod may have to remove them.
    /// </summary>
    public static IEnumerable<string> Of(ApiObject node) =>
        from image in node.Field("status").Items("images")
        let name = ChooseName(image)
        where name is not null
        let size = image.Field("sizeBytes") is { ValueKind: JsonValueKind.Number } bytes ? bytes.GetInt64() : 0
        orderby OwnImages.IsOwn(name), !name.Contains("pause", StringComparison.Ordinal), size
        select name;

    /// <summary>Prefers a name by digest. Returns null if the image has only its ID, or names such as <c>&lt;none&gt;</c>.</summary>
    private static string? ChooseName(JsonElement image)
    {
        var names = image.Texts("names").Select(ImageReference.ParseStored).OfType<ImageReference>();
        return names.OrderBy(name => name.Digest is null).FirstOrDefault()?.ToString();
    }
}
