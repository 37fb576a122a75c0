using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Chooses the <c>spec.copies</c> holders that pin each image, so that kubelet does not delete it. The choice follows from zones and a
/// hash, so every leader makes the same one.
/// </summary>
internal sealed class PinPlan
{
    private readonly SetObservation _seen;
    private readonly HashSet<(string Node, string Digest)> _pins = [];
    private readonly List<(int Image, string Node, string Reason)> _unpinned = [];
    private readonly ILookup<int, string> _causes;

    public PinPlan(SetObservation seen)
    {
        _seen = seen;
        if (seen is { Set.Spec.Copies: > 0, Pins: { } nodes })
        {
            foreach (var image in Enumerable.Range(0, seen.Images.Count).Where(image => !seen.AwaitsPod(image)))
            {
                foreach (var (platform, copies) in seen.TargetsOf(image))
                {
                    Choose(image, platform, copies, nodes);
                }
            }
        }

        _causes = _unpinned.ToLookup(copy => copy.Image, copy => $"{copy.Node}: {copy.Reason}");
    }

    /// <summary>The digests that nodes are asked to pin.</summary>
    public IReadOnlySet<(string Node, string Digest)> Pins => _pins;

    /// <summary>Names the copies that lack a pin, and the causes; null if none does.</summary>
    public string? Describe()
    {
        var causes =
            from copy in _unpinned
            group copy by copy.Reason into copies
            let images = NamesOf(copies.Select(copy => _seen.Images[copy.Image].Name))
            select $"{images} on {NamesOf(copies.Select(copy => copy.Node))}: {copies.Key}.";
        return _unpinned.Count == 0 ? null : $"kubelet may delete the copies that are not pinned. {string.Join(' ', causes)}";

        static string NamesOf(IEnumerable<string> names) => Names.Of([.. names.Distinct(StringComparer.Ordinal)]);
    }

    /// <summary>Names one copy of an image that lacks a pin, and the cause; null if none does.</summary>
    public string? Describe(int image) => _causes[image].FirstOrDefault();

    private void Choose(int image, string? platform, int copies, INodePins nodes)
    {
        var holders = _seen.NodesWithName(image).Where(node => (platform ?? node.Platform) == node.Platform && IsWhole(node, image));
        var able = new List<Node>();
        var unable = new List<(int Image, string Node, string Reason)>();
        foreach (var node in holders)
        {
            if (nodes.ObstacleOf(node) is { } obstacle)
            {
                unable.Add((image, node.Name, obstacle));
            }
            else if (nodes.RefusalOf(node.Name, DigestOn(node, image)) is { } refusal)
            {
                // The node stays asked. Otherwise its refusal would end, and the next plan would choose it again.
                _pins.Add((node.Name, DigestOn(node, image)));
                unable.Add((image, node.Name, refusal));
            }
            else
            {
                able.Add(node);
            }
        }

        // While a moved tag spreads, copies of the earlier image make up the number.
        var chosen = CopySpread.Order(_seen.Images[image].Name, [], able, node => _seen.Has(node, image) ? 0 : 1).Take(copies);
        _pins.UnionWith(chosen.Select(node => (node.Name, DigestOn(node, image))));
        if (able.Count < copies)
        {
            _unpinned.AddRange(unable.OrderBy(copy => copy.Node, StringComparer.Ordinal).Take(copies));
        }
    }

    private string DigestOn(Node node, int image) => _seen.DigestOn(node.Name, image)!;

    private bool IsWhole(Node node, int image) => _seen.HasUsable(node, image)
        && _seen.Watched.Find(node.Name, _seen.ReferenceOf(image))?.Layers is LayerState.Complete or LayerState.OtherPlatform;
}
