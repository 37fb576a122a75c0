using System.Runtime.CompilerServices;
using System.Text.Json;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Delivery.Pipes;

/// <summary>
/// Chooses the images in which to try a pipe pod. A Node's status is not enough for that: it lists only the 50 largest images, lags by
/// 30 s, and does not tell the private ones, which kubelet may refuse to a pod without their pull secret.
/// </summary>
internal sealed class CarrierImages(ApiClient client, PipeTarget target)
{
    /// <summary>No node has this image. A pod with it still makes containerd pull the sandbox image, if a registry is reachable.</summary>
    public const string Placeholder = "peili.invalid/none:none";

    /// <summary>Each wrong guess costs the start of a pod.</summary>
    private const int MaxGuesses = 2;

    private const int MaxSampledNodes = 50;

    private readonly HashSet<string> _tried = new(StringComparer.Ordinal);
    private IReadOnlyList<string>? _guesses;
    private IReadOnlyList<string>? _systemImages;

    /// <summary>Returns the manifest of a pod in the best image that was not tried yet; null if there is none at the moment.</summary>
    /// <exception cref="DeliveryException">The node is gone, or admission rejects the pod with an image that the node lists.</exception>
    public async Task<ApiObject?> NextPodAsync(CancellationToken cancellationToken)
    {
        var node = await client.GetAsync(CoreKinds.RawNode, target.Node.Key, cancellationToken)
            ?? throw new DeliveryException($"the node {target.Node.Name} was deleted");
        var listed = ListedBy(node).ToList();
        await foreach (var image in ListCandidatesAsync(listed, cancellationToken))
        {
            if (!_tried.Add(image))
            {
                continue;
            }

            try
            {
                return await PipeAdmission.FindAsync(client, target, image, cancellationToken);
            }
            catch (DeliveryException) when (!listed.Contains(image))
            {
                // A policy may admit only some registries. If it admits no pod at all, a listed image or the placeholder reports that.
            }
        }

        return null;
    }

    /// <summary>The sandbox image and the agent's come first: they are never removed, and need no credentials.</summary>
    private async IAsyncEnumerable<string> ListCandidatesAsync(
        List<string> listed, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var image in listed.Where(IsSandbox).Concat(target.SandboxImages))
        {
            yield return image;
        }

        _guesses ??= await ListSandboxesAsync(cancellationToken);
        string[] agent = OwnImages.TagOn(target.Node) is { } tag ? [OwnImages.NameOf(OwnImages.Agent, tag)] : [];
        foreach (var image in _guesses.Concat(agent))
        {
            yield return image;
        }

        _systemImages ??= target.MayListSystemPods ? await ListSystemImagesAsync(cancellationToken) : [];
        foreach (var image in _systemImages.Concat(listed))
        {
            yield return image;
        }
    }

    /// <summary>Returns images that run on the node without a pull secret, such as kube-proxy's.</summary>
    private async Task<IReadOnlyList<string>> ListSystemImagesAsync(CancellationToken cancellationToken)
    {
        var running = new ListOptions
        {
            Namespace = "kube-system",
            FieldSelector = $"spec.nodeName={target.Node.Name},status.phase=Running",
        };
        var pods = await client.ListAsync(CoreKinds.RawPod, running, cancellationToken);
        var images =
            from pod in pods.Items
            let spec = pod.Field("spec")
            where !spec.Items("imagePullSecrets").Any()
            from container in spec.Items("containers")
            select container.Text("image");
        return [.. images.OfType<string>().Distinct().Take(MaxGuesses)];
    }

    /// <summary>Returns the sandbox images that Nodes list, the most frequent first.</summary>
    private async Task<IReadOnlyList<string>> ListSandboxesAsync(CancellationToken cancellationToken)
    {
        var nodes = await client.ListAsync(CoreKinds.RawNode, new ListOptions { Limit = MaxSampledNodes }, cancellationToken);
        var counts = nodes.Items.SelectMany(ListedBy).Where(IsSandbox).CountBy(name => name);
        return [.. counts.OrderByDescending(count => count.Value).Select(count => count.Key).Take(MaxGuesses)];
    }

    private static bool IsSandbox(string image) => image.Contains("pause", StringComparison.Ordinal);

    /// <summary>The images in a Node's status, the smallest first.</summary>
    private static IEnumerable<string> ListedBy(ApiObject node) =>
        from image in node.Field("status").Items("images")
        let name = ChooseName(image)
        where name is not null
        let size = image.Field("sizeBytes") is { ValueKind: JsonValueKind.Number } bytes ? bytes.GetInt64() : 0
        orderby size
        select name;

    /// <summary>Prefers a name by digest. Returns null if the image has only its ID, or names such as <c>&lt;none&gt;</c>.</summary>
    private static string? ChooseName(JsonElement image)
    {
        var names = image.Texts("names").Select(ImageReference.ParseStored).OfType<ImageReference>();
        return names.OrderBy(name => name.Digest is null).FirstOrDefault()?.ToString();
    }
}
