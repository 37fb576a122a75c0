using Peili.AgentApi.Reports.Coverage;
using Peili.Crds;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>A verdict with its cause and its remedy.</summary>
internal sealed record CoverageFinding(CoverageVerdict Verdict, string? Reason = null, string? Remedy = null)
{
    public const string KeepCopies = "List the image in an ImageSet with copies: 2.";
    public const string Retry = "Run the command again. If it persists, run kubectl peili nodes --wrong.";

    private const string LoadIt = "Load it with kubectl peili load. No registry can have this name.";

    /// <summary>For a container that the kubelet never pulls for.</summary>
    public static CoverageFinding NeverPulled { get; } = new(
        CoverageVerdict.RefusedByPolicy, "its pull policy is Never",
        "Set the pull policy to IfNotPresent. This check assumes a node without the image.");

    /// <summary>For nodes that do not pull from their peers.</summary>
    public static CoverageFinding OfNodes(NodeGroup group) => new(
        CoverageVerdict.NotMirrored,
        group.Nodes switch
        {
            [] => group.WhyNot,
            [var only] => $"it may run on {only.Name}, which does not mirror ({group.WhyNot})",
            var nodes => $"it may run on {nodes[0].Name} and {nodes.Count - 1} more nodes that do not mirror ({group.WhyNot})",
        },
        "Make these nodes mirror (kubectl peili nodes --wrong), or keep the workload off them.");

    /// <summary>For nodes whose agents are not ready, or do not answer the operator.</summary>
    public static CoverageFinding OfUnconfirmedAgents(NodeGroup group) => new(
        CoverageVerdict.Unknown, $"it may run on {group.Nodes[0].Name}, whose agent is not ready or not reachable", Retry);

    /// <summary>For nodes that cannot reach some others. The agent that has counted the copies may reach more.</summary>
    public static CoverageFinding OfPartlyConnected(NodeGroup group) => new(
        CoverageVerdict.Unknown, $"it may run on {group.Nodes[0].Name}, which cannot reach some other nodes",
        "Open the peer port between the nodes that kubectl peili status names.");

    /// <summary>For a sandbox image that lacks a platform. It belongs to no workload.</summary>
    public static CoverageFinding OfForeignSandbox(string platform) => new(
        CoverageVerdict.Incomplete, $"it is not built for {platform}",
        "Give such nodes another sandbox image: sandbox_image or pinned_images.sandbox in containerd's configuration.");

    /// <summary>For nodes whose agents gave no answer.</summary>
    public static CoverageFinding OfSilentAgents(AgentSet agentSet) =>
        new(CoverageVerdict.Unknown, $"no agent of RegistryMirror {agentSet.Mirror} answered", "See the errors below.");

    /// <summary>For an agent's result.</summary>
    public static CoverageFinding Of(ImageCopies copies, string mirror, NodeGroup nodes)
    {
        if (OfGap(copies, nodes) is { } ofGap)
        {
            return ofGap;
        }

        var finding = OfObstacle(copies, mirror, nodes);
        if (finding.Verdict == CoverageVerdict.Safe && OfLeavingHolders(copies, nodes) is { } leaving)
        {
            return leaving;
        }

        if (!NeedsLoading(copies))
        {
            var isDiscarded = copies.Obstacle == PullObstacle.MissingBlobs && nodes.FullDisks.Count > 0;
            return isDiscarded ? WithFullDisks(finding, nodes.FullDisks, mirror) : finding;
        }

        // No registry has this name, so neither an ImageSet nor another policy would help.
        return copies.Obstacle switch
        {
            PullObstacle.None when copies.OnlyOn is not null => finding with { Remedy = "Load it again: kubectl peili load --copies 2." },
            PullObstacle.MissingBlobs or PullObstacle.PlatformNotHeld => finding with { Remedy = LoadIt },
            PullObstacle.NoHolder or PullObstacle.TagNotResolved or PullObstacle.NotPublic =>
                new(CoverageVerdict.Incomplete, "no node has it as a loaded image", LoadIt),
            _ => finding,
        };
    }

    /// <summary>
    /// Returns the remedy for discarded layers, with the command on a line of its own. A pull does not help: containerd fetches no
    /// layer that it has unpacked, and a new node may pull before its agent runs.
    /// </summary>
    public static string FetchLayers(ImageCopies copies, NodeGroup nodes)
    {
        const string keep = "Keep the image with an ImageSet, and check spec.keepLayers.";
        if (nodes.Flavor.Tools.WithoutCtr is { } limit)
        {
            return $"{keep} {limit}";
        }

        // ctr needs the registry in the name. The digest is the nodes', because the tag may have moved.
        var image = ImageReference.ParseOrNull(copies.Image);
        if (Digest.TryParse(copies.Digest, out var digest))
        {
            image = image?.WithDigest(digest);
        }

        return $"{keep} "
            + $"While the registry is up, run this on a {nodes.Platform} node that has the image, with --user for a private one:\n"
            + $"    ctr --namespace k8s.io content fetch {image}";
    }

    /// <summary>
    /// Returns null if the nodes' containerd needs no missing entry. Even 2.1 pulls the older way under some settings, and otherwise takes
    /// a layer from whichever entry it reaches first, so its result is unknown.
    /// </summary>
    private static CoverageFinding? OfGap(ImageCopies copies, NodeGroup nodes)
    {
        return copies switch
        {
            { LacksOtherEntry: true } when nodes.MayPullByTransfer => Report(
                CoverageVerdict.Unknown, $"containerd 2.1 and later may fail: no node has all of its entries for {nodes.Platform}"),
            { LacksFirstEntry: true } => Report(
                nodes.MayPullOneEntry ? CoverageVerdict.Incomplete : CoverageVerdict.Unknown,
                $"containerd before 2.1 fails, and later ones may: no node has its first entry for {nodes.Platform}"),
            _ => null,
        };

        CoverageFinding Report(CoverageVerdict verdict, string reason)
        {
            const string LoadAgain = "Load it again, from an archive with all entries of its index.";
            return new(verdict, reason, NeedsLoading(copies) ? LoadAgain : FetchLayers(copies, nodes));
        }
    }

    private static bool NeedsLoading(ImageCopies copies) =>
        ImageReference.TryParse(copies.Image, out var name) && LoadedImageNames.NeedsLoading(name);

    /// <summary>Such copies still serve, so they never make a verdict worse than OneCopy. Returns null if two others stay.</summary>
    private static CoverageFinding? OfLeavingHolders(ImageCopies copies, NodeGroup nodes)
    {
        var leaving = copies.Copies.Select(copy => copy.Node).Where(nodes.LeavingNodes.Contains).ToList();
        if (leaving.Count == 0 || copies.Copies.Count - leaving.Count >= 2)
        {
            return null;
        }

        var names = NameList.Join(leaving, maxNames: 3);
        if (copies.IsSample)
        {
            return new CoverageFinding(
                CoverageVerdict.Unknown, $"not every holder was asked, and these are cordoned or being removed: {names}",
                "Run the command again when they are uncordoned or gone, or leave them out with --without-node.");
        }

        return new CoverageFinding(
            CoverageVerdict.OneCopy, $"it depends on nodes that are cordoned or being removed: {names}",
            "Uncordon them, or keep two copies elsewhere with an ImageSet. Loaded images are copied by themselves.");
    }

    private static CoverageFinding WithFullDisks(CoverageFinding finding, IReadOnlyList<string> nodes, string mirror)
    {
        return finding with
        {
            Reason = $"{finding.Reason}, and the disk is too full to keep layers on {NameList.Join(nodes, maxNames: 1)}",
            Remedy = $"Free disk space, or raise spec.keepLayers.releasePercent of RegistryMirror {mirror}. {finding.Remedy}",
        };
    }

    private static CoverageFinding OfObstacle(ImageCopies copies, string mirror, NodeGroup nodes) => copies.Obstacle switch
    {
        PullObstacle.None when copies.OnlyOn is null => new(CoverageVerdict.Safe),
        PullObstacle.None => new(CoverageVerdict.OneCopy, $"it depends on {copies.OnlyOn}{Silent(copies)}", KeepCopies),
        PullObstacle.InvalidName => new(
            CoverageVerdict.NotMirrored, "its name is invalid, or its digest is not SHA-256", "Correct the image's name."),
        PullObstacle.RegistryNotMirrored => new(
            CoverageVerdict.NotMirrored, "its registry is not mirrored",
            $"Add the registry to spec.registries of RegistryMirror {mirror}. If that list is empty, add all your other registries too."),
        PullObstacle.Filtered => new(
            CoverageVerdict.NotMirrored, "a filter excludes it", $"Change spec.filters of RegistryMirror {mirror}."),
        PullObstacle.TagNotResolved => new(
            CoverageVerdict.RefusedByPolicy, "only the registry may resolve its tag",
            $"Name the image by digest, or set spec.resolveTags of RegistryMirror {mirror} to WhenUpstreamDown."),
        PullObstacle.NotPublic => new(
            CoverageVerdict.RefusedByPolicy, "privateImages is Refuse, and it is not listed as public",
            $"If every pod may use the image, add it to spec.publicImages of RegistryMirror {mirror}."),
        PullObstacle.NoHolder => new(CoverageVerdict.Incomplete, "no node has it", KeepCopies),
        PullObstacle.PlatformNotBuilt => new(
            CoverageVerdict.Incomplete, $"it is not built for {nodes.Platform}",
            "Build the image for that platform, or restrict the workload with a node selector for kubernetes.io/arch."),
        PullObstacle.PlatformNotHeld => new(
            CoverageVerdict.Incomplete, $"no node has it for {nodes.Platform}",
            "List the image in an ImageSet that selects nodes of that platform."),
        PullObstacle.MissingBlobs => new(
            CoverageVerdict.Incomplete, $"no node has {copies.MissingBlobs} of its blobs", FetchLayers(copies, nodes)),
        _ => new(CoverageVerdict.Unknown, $"{Found(copies)}, but not every possible holder was asked{Silent(copies)}", Retry),
    };

    private static string Found(ImageCopies copies) => copies.Copies.Count == 0 ? "it was not found" : "one copy was found";

    private static string Silent(ImageCopies copies) =>
        copies.Silent.Count == 0 ? "" : $" (no response from {string.Join(", ", copies.Silent.Take(3))})";
}
