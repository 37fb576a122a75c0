using Peili.AgentApi;
using Peili.Flavors;
using Peili.Oci;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Explains why nodes have an image of an ImageSet without all its layers.</summary>
internal static class MissingLayers
{
    private const string NoSource = "LayersMissing";
    private const string NotKept = "LayersNotKept";

    /// <summary>Returns true for a reason that <see cref="Find"/> returns.</summary>
    public static bool IsReason(string reason) => reason is NoSource or NotKept;

    /// <summary>Returns the reason and a message with the remedy; null if no node has given up on a layer.</summary>
    public static (string Reason, string Message)? Find(SetObservation seen, int image)
    {
        if (NodesIn(LayerState.NoSource) is [_, ..] lacking)
        {
            var remedy = RemedyFor(seen, image, lacking);
            return (NoSource, $"Layers are missing on {Names.Of(lacking)}, and no other node delivers them. {remedy}");
        }

        return NodesIn(LayerState.NotKept) is [_, ..] full
            ? (NotKept, $"Layers are not kept on {Names.Of(full)}. Free disk space there, or change the RegistryMirror: "
                + "mode and keepLayers must allow keeping them, and registries and filters must not exclude the image. "
                + "A keepLayers.releasePercent below 70 also limits the layers of ImageSets.")
            : null;

        string[] NodesIn(LayerState state) => [.. seen.NodesWithName(image).Where(node => seen.LayersOf(node, image) == state)
            .Select(node => node.Name).Order(StringComparer.Ordinal)];
    }

    /// <summary>A pull would not help: containerd fetches no layer whose snapshot exists.</summary>
    private static string RemedyFor(SetObservation seen, int image, string[] lacking)
    {
        string[] withCtr = [.. lacking.Where(node => ToolsOf(node).WithoutCtr is null)];
        if (withCtr.Length == 0)
        {
            return ToolsOf(lacking[0]).WithoutCtr!;
        }

        var where = withCtr.Length == lacking.Length ? "one of these nodes" : withCtr[0];
        return $"Run on {where}: ctr --namespace k8s.io content fetch {FullName(seen, image, withCtr[0])} "
            + "(add --user for a private registry).";

        FlavorTools ToolsOf(string node) => FlavorCatalog.BuiltIn.GetOrUnknown(seen.FindNode(node)?.Flavor).Tools;
    }

    /// <summary>ctr needs the registry in the name. The digest is the node's, because the tag may have moved.</summary>
    private static string FullName(SetObservation seen, int image, string node)
    {
        var reference = seen.ReferenceOf(image);
        return $"{ImageReference.ParseOrNull(reference)?.QualifiedRepository ?? reference}@{seen.DigestOn(node, image)}";
    }
}
