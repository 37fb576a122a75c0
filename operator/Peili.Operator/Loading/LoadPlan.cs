using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Common;

namespace Peili.Operator.Loading;

/// <summary>Decides for all LoadedImages what is admitted, where the copies are, and where uploads go. It has no effects.</summary>
internal sealed class LoadPlan
{
    private readonly IReadOnlyList<LoadNode> _nodes;
    private readonly LoadAdmission _admission;

    /// <param name="images">All LoadedImages.</param>
    /// <param name="nodes">All nodes that can load.</param>
    /// <param name="admission">The limits.</param>
    /// <param name="last">The last plan, whose choices the agents may not report yet.</param>
    public LoadPlan(IEnumerable<LoadedImage> images, IReadOnlyList<LoadNode> nodes, LoadAdmission admission, LoadPlan? last)
    {
        _nodes = nodes;
        _admission = admission;

        // The older images keep their share of the budget.
        Images = [.. images.OrderBy(image => image.Metadata.CreationTimestamp).ThenBy(image => image.Key.Name, StringComparer.Ordinal)
            .Select(image => new PlannedImage(image))];
        var admitted = Admit();
        PlaceCopies(last);
        PlaceUploads(admitted);
    }

    public IReadOnlyList<PlannedImage> Images { get; }

    /// <summary>The nodes that keep a copy or accept an upload. All others of a RegistryMirror get the same entries.</summary>
    public IEnumerable<LoadNode> Involved => Images.SelectMany(image => image.Keepers.Append(image.UploadNode)).OfType<LoadNode>();

    /// <summary>Returns what a node's agent is to know.</summary>
    public IEnumerable<LoadEntry> EntriesFor(LoadNode node)
    {
        foreach (var image in Images.Where(image => image.IsListed))
        {
            var resolves = image.IsAllowed && LoadedImageNames.IsAllowed(node.Limits.Prefixes, image.Name);
            var keep = image.Keepers.Any(keeper => keeper.Name == node.Name);
            if (image.Image.Spec.Content is { } content && (resolves || keep))
            {
                var entry = EntryOf(image.Name, content);
                entry.Resolves = resolves;
                entry.Keep = keep;
                yield return entry;
            }

            if (image.Image.Spec.Upload is { } upload && image.UploadNode?.Name == node.Name)
            {
                var entry = EntryOf(image.Name, upload.Content);
                entry.TokenDigest = upload.TokenDigest;
                yield return entry;
            }
        }
    }

    private static LoadEntry EntryOf(string name, LoadedContent content) => new()
    {
        Name = name,
        Digest = content.Digest,
        MediaType = content.MediaType,
        TargetSize = content.TargetSize,
        Manifests = { content.Manifests },
        Size = content.Size,
    };

    /// <summary>Agents report copies by digest. So all names of an index must have the same manifests, or some would get no copy.</summary>
    private static LoadRefusal? CheckPlatforms(LoadedContent content, List<(string Name, LoadedContent Content)> admitted)
    {
        var manifests = content.Manifests.ToHashSet(StringComparer.Ordinal);
        foreach (var (name, other) in admitted)
        {
            if (other.Digest == content.Digest && !manifests.SetEquals(other.Manifests))
            {
                return new(
                    LoadedImageReasons.OtherPlatforms,
                    $"{name} has the same index for {string.Join(", ", other.Platforms)}, and this archive has it for "
                    + $"{string.Join(", ", content.Platforms)}. Unload that name, and load one archive with all platforms");
            }
        }

        return null;
    }

    /// <summary>Returns the contents that are within the budget, with their names.</summary>
    private List<(string Name, LoadedContent Content)> Admit()
    {
        var admitted = new List<(string Name, LoadedContent Content)>();
        foreach (var (position, image) in Images.Index())
        {
            if (LoadedImageValidation.Validate(image.Image) is [var error, ..])
            {
                image.Refusal = new(LoadedImageReasons.InvalidImage, error.ToString());
                continue;
            }

            if (position >= LoadAdmission.MaxNames)
            {
                image.Refusal = new(LoadedImageReasons.OverBudget, $"At most {LoadAdmission.MaxNames} names can be loaded. Unload others");
                continue;
            }

            image.IsListed = true;
            image.Refusal = _admission.CheckName(image.Name);
            image.IsAllowed = image.Refusal is null;
            if (image.IsAllowed && image.Image.Spec.Content is { } content)
            {
                image.Refusal = _admission.CheckBudget(image.Name, content, admitted.Select(other => other.Content));
                admitted.Add((image.Name, content));
            }
        }

        return admitted;
    }

    private void PlaceCopies(LoadPlan? last)
    {
        var nodes = _nodes.ToDictionary(node => node.Name, StringComparer.Ordinal);
        var reporters = _nodes.SelectMany(node => node.Status.Copies.Select(copy => (copy.Digest, node.Name)))
            .ToLookup(copy => copy.Digest, copy => copy.Name, StringComparer.Ordinal);
        var earlier = (last?.Images ?? []).SelectMany(image => image.Keepers.Select(node => (image.Image.Spec.Content!.Digest, node.Name)))
            .ToLookup(copy => copy.Digest, copy => copy.Name, StringComparer.Ordinal);
        var stored = Images.Where(image => image.IsListed && image.Image.Spec.Content is not null);
        foreach (var names in stored.GroupBy(image => image.Image.Spec.Content!.Digest, StringComparer.Ordinal))
        {
            // The node of an upload that has just ended has the only copy, and its last report may not show it.
            var uploaded = names.Where(image => image.Image.Spec.Upload is null).Select(image => image.Image.Status?.UploadNode ?? "");
            var chosen = earlier[names.Key].ToHashSet(StringComparer.Ordinal);
            var involved = reporters[names.Key].Concat(chosen).Concat(uploaded).Distinct(StringComparer.Ordinal)
                .Select(name => nodes.GetValueOrDefault(name)).OfType<LoadNode>();
            var content = names.First().Image.Spec.Content!;
            var candidates = _nodes.Where(node => names.Any(image => image.Refusal is null && node.CanTake(image.Name, content)));

            // The nodes of a name's last version have its unchanged layers.
            var former = names.SelectMany(image => image.Image.Status?.Nodes ?? []).ToHashSet(StringComparer.Ordinal);
            var keepers = CopyPlan.Choose(
                content,
                names.Max(image => image.Image.Spec.Copies),
                [.. involved],
                chosen,
                candidates,
                node => (2 * node.PriorityFor(content)) + (former.Contains(node.Name) ? 0 : 1));
            foreach (var image in names)
            {
                image.Keepers = keepers;
            }
        }
    }

    private void PlaceUploads(List<(string Name, LoadedContent Content)> admitted)
    {
        foreach (var image in Images)
        {
            if (image.Image.Spec.Upload?.Content is not { } content)
            {
                continue;
            }

            var others = admitted.Where(other => other.Name != image.Name).Select(other => other.Content);
            image.UploadRefusal = image.IsAllowed
                ? CheckPlatforms(content, admitted) ?? _admission.CheckBudget(image.Name, content, others)
                : image.Refusal;
            if (image.UploadRefusal is not null)
            {
                continue;
            }

            admitted.Add((image.Name, content));
            image.UploadNode = ChooseUploadNode(image, content);
            if (image.UploadNode is null)
            {
                image.UploadRefusal = new(LoadedImageReasons.NoSuitableNode, ExplainNoNode(image.Name, content));
            }
        }
    }

    private LoadNode? ChooseUploadNode(PlannedImage image, LoadedContent content)
    {
        if (image.Image.Status is { } status && status.ObservedGeneration == image.Image.Metadata.Generation
            && _nodes.FirstOrDefault(node => node.Name == status.UploadNode) is { } current)
        {
            return current;
        }

        // A node with this image or its last version need not fetch the unchanged layers.
        return CopyPlan.Spread(content, [], _nodes.Where(node => node.CanTake(image.Name, content)), PriorityOf).FirstOrDefault();

        int PriorityOf(LoadNode node)
        {
            var hasLayers = node.Holds(content.Digest) || image.Keepers.Contains(node);
            return (node.Stays ? 0 : 8) + (2 * node.PriorityFor(content)) + (hasLayers ? 0 : 1);
        }
    }

    private string ExplainNoNode(string name, LoadedContent content)
    {
        var platforms = _nodes.Where(node => node.IsReachable && node.IsReady && LoadedImageNames.IsAllowed(node.Limits.Prefixes, name))
            .Select(node => node.Node.Platform).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        return platforms.Count == 0
            ? "No node has a ready agent of version 0.4.0 or newer that mirrors this name; see kubectl peili status"
            : $"No node can run the image: it is built for {string.Join(", ", content.Platforms)}, and the nodes are "
                + $"{string.Join(", ", platforms)}. Build it with --platform {platforms[0]}";
    }
}
