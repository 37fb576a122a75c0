using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>The images that nodes hold, but have lately refused to a pull without a grant.</summary>
internal static class RefusedImages
{
    private const int MaxImages = 10;
    private const int MaxNodes = 3;

    /// <summary>Returns the nodes of the refused pulls, by image.</summary>
    public static ILookup<string, string> Find(IEnumerable<NodeMirrorStatus> nodes) => nodes
        .SelectMany(node => node.Status?.Grants?.RefusedImages ?? [], (node, image) => (Image: image, Node: node.Key.Name))
        .ToLookup(refusal => refusal.Image, refusal => refusal.Node, StringComparer.Ordinal);

    /// <summary>Returns notes only: the outage is reported as the problem, and the pod may have no right to the image.</summary>
    public static IEnumerable<Problem> Note(IEnumerable<NodeMirrorStatus> nodes)
    {
        var images = Find(nodes);
        foreach (var image in images.OrderBy(image => image.Key, StringComparer.Ordinal).Take(MaxImages))
        {
            var names = NameList.Join([.. image.Order(StringComparer.Ordinal)], MaxNodes);
            var text = $"Nodes have {image.Key}, but refused it in an outage to pulls without a grant, on {names}.";
            yield return new(false, text, RefusalAdvice.Remedy);
        }

        if (images.Count > MaxImages)
        {
            yield return new(false, $"{images.Count - MaxImages} more images were refused: see kubectl peili pulls.", RefusalAdvice.Remedy);
        }
    }
}
