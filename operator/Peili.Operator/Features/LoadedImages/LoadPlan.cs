using Peili.Crds;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Decides for all LoadedImages what is admitted, where the copies are, and where uploads go. It has no effects.</summary>
/// <remarks>A bundle causes several plans for each of its images, so no step may compare every image with every other.</remarks>
internal sealed class LoadPlan
{
    private readonly Dictionary<string, LoadNode> _nodes;
    private readonly LoadAdmission _admission;
    private readonly Dictionary<string, PlannedImage> _byObjectName;
    private readonly BlobLedger _ledger = new();

    /// <summary>The first allowed name of each digest, with its content.</summary>
    private readonly Dictionary<string, (string Name, LoadedContent Content)> _allowed = new(StringComparer.Ordinal);

    private readonly Dictionary<string, AgentList> _lists;

    /// <param name="images">All LoadedImages.</param>
    /// <param name="nodes">All nodes that can load.</param>
    /// <param name="admission">The limits.</param>
    /// <param name="last">The last plan, whose choices the agents may not report yet.</param>
    public LoadPlan(IEnumerable<LoadedImage> images, IReadOnlyList<LoadNode> nodes, LoadAdmission admission, LoadPlan? last)
    {
        _nodes = nodes.ToDictionary(node => node.Name, StringComparer.Ordinal);
        _admission = admission;

        var planned = images.Select(image => new PlannedImage(image, last?.Find(image))).ToList();
        AdmitFormerImages(planned);

        // Admitted images keep their share of the limits against others, stored ones against first uploads, and older against newer ones.
        Images =
        [
            .. planned.OrderBy(image => !image.IsAdmitted).ThenBy(image => image.Image.Spec.Content is null)
                .ThenBy(image => image.Image.Metadata.CreationTimestamp).ThenBy(image => image.Image.Key.Name, StringComparer.Ordinal),
        ];
        _byObjectName = Images.ToDictionary(image => image.Image.Key.Name, StringComparer.Ordinal);
        Admit();
        PlaceCopies(last);
        PlaceUploads(last);
        _lists = new AgentLists([.. Images.Where(image => image.IsListed)]).Build(nodes, Involved);
    }

    public IReadOnlyList<PlannedImage> Images { get; }

    /// <summary>The nodes that keep a copy or accept an upload. All others of a RegistryMirror get the same entries.</summary>
    public IEnumerable<LoadNode> Involved => Images.SelectMany(image => image.Keepers.Append(image.UploadNode)).OfType<LoadNode>();

    /// <summary>Returns the decisions about the object of this name, whatever its version.</summary>
    public PlannedImage? Find(LoadedImage image) => _byObjectName.GetValueOrDefault(image.Key.Name);

    /// <summary>Returns the list for a node's agent.</summary>
    public AgentList ListFor(LoadNode node) => _lists[node.Name];

    /// <summary>An admitted tag that moves leaves its image as a name by digest, which no later pool or prefix may withdraw.</summary>
    private static void AdmitFormerImages(List<PlannedImage> images)
    {
        var admitted = images.Where(image => image is { Parsed: not null, LastAdmission.RefusedBy.Count: 0 })
            .Select(image => $"{image.Parsed!.Repository}@{image.LastAdmission!.Digest}").ToHashSet(StringComparer.Ordinal);
        foreach (var image in images.Where(image => image.Parsed?.Content is not null && admitted.Contains(image.Name)))
        {
            image.Admission = new LoadedAdmission { Image = image.Name, Digest = image.Parsed!.Content!.Digest };
        }
    }

    private void Admit()
    {
        var listed = 0;
        foreach (var image in Images)
        {
            if (image.Parsed is not { } parsed)
            {
                image.Refusal = image.Invalidity;
                continue;
            }

            if (listed == LoadedImageNames.MaxNames)
            {
                image.Refusal = new(LoadedImageReasons.OverBudget, $"At most {listed} names can be loaded. Unload others");
                continue;
            }

            listed++;
            image.IsListed = true;
            image.Refusal = _admission.CheckName(parsed, image.IsAdmitted);
            image.IsAllowed = image.Refusal is null;
            if (image.IsAllowed && parsed.Content?.Spec is { } content)
            {
                _ledger.Add(content);
                _allowed.TryAdd(content.Digest, (image.Name, content));
                CheckUnlessAdmitted(image);
            }
        }
    }

    private void CheckUnlessAdmitted(PlannedImage image)
    {
        if (image.IsAdmitted)
        {
            return;
        }

        image.Refusal = _admission.CheckBudget(image.Parsed!, _ledger.Bytes);
        if (image.Refusal is null)
        {
            image.Admission = _admission.Review(image);
        }
    }

    private void PlaceCopies(LoadPlan? last)
    {
        var reporters = _nodes.Values.SelectMany(node => node.Status.Copies.Select(copy => (copy.Digest, node.Name)))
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
                .Select(name => _nodes.GetValueOrDefault(name)).OfType<LoadNode>();
            var content = names.First().Parsed!.Content!;
            var candidates = _nodes.Values
                .Where(node => node.CanTake(content) && names.Any(image => image.Refusal is null && image.BelongsTo(node.Pool)));

            // The nodes of a name's last version have its unchanged layers.
            var former = names.SelectMany(image => image.Image.Status?.Nodes ?? []);
            var keepers = CopyPlan.Choose(
                content.Spec,
                names.Max(image => image.Image.Spec.Copies),
                [.. involved],
                chosen,
                candidates,
                node => (2 * node.PriorityFor(content.Spec)) + (former.Contains(node.Name, StringComparer.Ordinal) ? 0 : 1));
            foreach (var image in names)
            {
                image.Keepers = keepers;
            }
        }
    }

    private void PlaceUploads(LoadPlan? last)
    {
        foreach (var image in Images.Where(image => image.Image.Spec.Upload is not null))
        {
            if (!image.IsAllowed || image.Parsed!.Upload is not { } upload)
            {
                image.UploadRefusal = image.Invalidity ?? image.Refusal;
                continue;
            }

            // The admission of the name's content does not extend to an upload.
            image.UploadRefusal = _admission.CheckName(image.Parsed, isAdmitted: false)
                ?? CheckPlatforms(upload.Spec) ?? ReserveBudget(image.Parsed, upload.Spec);
            if (image.UploadRefusal is not null)
            {
                continue;
            }

            _allowed.TryAdd(upload.Digest, (image.Name, upload.Spec));
            image.UploadNode = FindUploadNode(image, last) ?? ChooseUploadNode(image, upload);
            if (image.UploadNode is null)
            {
                image.UploadRefusal = new(LoadedImageReasons.NoSuitableNode, ExplainNoNode(image.Parsed, upload));
            }
        }
    }

    /// <summary>
    /// Agents report copies by digest. So all names of an index must have the same platforms, or some would get no copy. An upload may
    /// add further entries for them, which the holders then fetch.
    /// </summary>
    private LoadRefusal? CheckPlatforms(LoadedContent content)
    {
        if (!_allowed.TryGetValue(content.Digest, out var other)
            || (content.Manifests.ToHashSet(StringComparer.Ordinal).IsSupersetOf(other.Content.Manifests)
                && content.Platforms.ToHashSet(StringComparer.Ordinal).IsSubsetOf(other.Content.Platforms)))
        {
            return null;
        }

        return new(
            LoadedImageReasons.OtherPlatforms,
            $"{other.Name} has the same index for {string.Join(", ", other.Content.Platforms)}, and this archive has it for "
            + $"{string.Join(", ", content.Platforms)}. Unload that name, and load one archive with all platforms");
    }

    /// <summary>Adds an upload to the ledger if it fits in place of the name's content. That stays, as the upload may fail.</summary>
    private LoadRefusal? ReserveBudget(ParsedImage image, LoadedContent upload)
    {
        _ledger.Add(upload);
        var total = _ledger.Bytes;
        if (image.Content?.Spec is { } replaced)
        {
            _ledger.Remove(replaced);
            total = _ledger.Bytes;
            _ledger.Add(replaced);
        }

        var refusal = _admission.CheckBudget(image, total);
        if (refusal is not null)
        {
            _ledger.Remove(upload);
        }

        return refusal;
    }

    /// <summary>Returns the node that already accepts this upload. The cached status may not show the last plan's choice yet.</summary>
    private LoadNode? FindUploadNode(PlannedImage image, LoadPlan? last)
    {
        if (last?.Find(image.Image) is { UploadNode: { } chosen } earlier && earlier.HasSpecOf(image.Image))
        {
            return _nodes.GetValueOrDefault(chosen.Name);
        }

        var isCurrent = image.Image.Status is { } status && status.ObservedGeneration == image.Image.Metadata.Generation;
        return isCurrent ? _nodes.GetValueOrDefault(image.Image.Status!.UploadNode) : null;
    }

    private LoadNode? ChooseUploadNode(PlannedImage image, ParsedContent upload)
    {
        // A node with this image or its last version need not fetch the unchanged layers.
        var candidates = _nodes.Values.Where(node => node.Accepts(image.Parsed!) && node.CanTake(upload));
        return CopyPlan.Spread(upload.Spec, [], candidates, PriorityOf).FirstOrDefault();

        int PriorityOf(LoadNode node)
        {
            var hasLayers = node.Holds(upload.Digest) || image.Keepers.Contains(node);
            return (node.Stays ? 0 : 8) + (2 * node.PriorityFor(upload.Spec)) + (hasLayers ? 0 : 1);
        }
    }

    private string ExplainNoNode(ParsedImage image, ParsedContent upload)
    {
        var platforms = _nodes.Values.Where(node => node.Accepts(image))
            .Select(node => node.Node.Platform).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        return platforms.Count == 0
            ? "No node has a ready agent that mirrors this name; see kubectl peili status"
            : $"No node can run the image: it is built for {string.Join(", ", upload.Spec.Platforms)}, and the nodes are "
                + $"{string.Join(", ", platforms)}. Build it with --platform {platforms[0]}";
    }
}
