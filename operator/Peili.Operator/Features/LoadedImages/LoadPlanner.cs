using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Plans all LoadedImages together, because they share the budget and each agent's list, and sends those lists.</summary>
internal sealed class LoadPlanner(
    OperatorOptions options,
    ApiClient client,
    ClusterCache cache,
    AgentReports reports,
    AgentAddresses addresses,
    NodeAssignments assignments,
    PoolExits exits,
    LoadRequests requests,
    AbsentHolders absentHolders,
    TimeProvider time)
{
    private const string OperatorSelector = "app.kubernetes.io/name=peili,app.kubernetes.io/component=operator";

    private LoadPlan? _plan;
    private Dictionary<string, MirrorNodes> _mirrors = [];
    private ILookup<PlannedImage, Node>? _copying;
    private string[]? _operatorImages;

    /// <summary>Makes a new plan and sends it. Returns the time after which it expires without any change; null if it does not.</summary>
    public async Task<TimeSpan?> PlanAsync(IReadOnlyList<LoadedImage> images, CancellationToken cancellationToken)
    {
        var remaining = cache.Mirrors.Items.Values.Where(mirror => mirror.Metadata.DeletionTimestamp is null).ToList();
        var mirrors = remaining.Where(mirror => mirror.Spec.Mode == MirrorMode.Mirror)
            .ToDictionary(mirror => mirror.Key.Name, mirror => new MirrorNodes(mirror), StringComparer.Ordinal);
        var nodes = ObserveNodes(mirrors, leaving: images.Count == 0 ? [] : exits.List());
        var admission = new LoadAdmission(remaining, images.Count == 0 ? [] : await ListSystemImagesAsync(cancellationToken));
        var plan = new LoadPlan(images, nodes, admission, _plan);
        await requests.SendAsync(plan, nodes, cancellationToken);
        foreach (var node in nodes.Select(node => node.Node).Where(node => requests.ErrorOf(node.Name) is not null))
        {
            FindMirror(node, mirrors)?.AddFailure(node, $"its agent has not confirmed the name: {requests.ErrorOf(node.Name)}");
        }

        var untilLost = plan.Images.Select(image => image.ObserveCopies(time.GetUtcNow())).ToList();
        _plan = plan;
        _mirrors = mirrors;
        _copying = ListCopying(plan).DistinctBy(copy => copy.Node.Name).ToLookup(copy => copy.Image, copy => copy.Node);
        var starts = mirrors.Values.Select(mirror => mirror.RemainingGrace);
        var silences = plan.Involved.Select(node => node.RemainingGrace);
        return Deadlines.Earliest(silences.Concat(starts).Concat(untilLost).Append(requests.RepeatAfter));
    }

    /// <summary>Returns the decisions about an image; null if its spec has changed since the last plan.</summary>
    public PlannedImage? Find(LoadedImage image) => _plan?.Find(image) is { } planned && planned.HasSpecOf(image) ? planned : null;

    /// <summary>Returns the status that an image should have; null if it has it.</summary>
    public LoadedImageStatus? FindNewStatus(PlannedImage planned, LoadedImageStatus? stored)
    {
        var uploadError = planned.UploadNode is { } node ? requests.ErrorOf(node.Name) : null;
        var wanted = LoadStatusReport.Of(planned, uploadError, _mirrors.Values, stored, time.GetUtcNow());
        wanted = absentHolders.AddTo(wanted, stored, planned);
        return LoadStatusReport.AreSame(stored, wanted) ? null : wanted;
    }

    /// <summary>Returns the nodes that work on a copy, and have not failed. A node with several counts only for the first image.</summary>
    public IReadOnlyList<Node> FindCopying(PlannedImage planned) => [.. _copying?[planned] ?? []];

    private IEnumerable<(PlannedImage Image, Node Node)> ListCopying(LoadPlan plan) =>
        from image in plan.Images
        from node in image.Keepers
        where node.IsCopying(image.Image.Spec.Content!.Digest) && requests.ErrorOf(node.Name) is null
        select (image, node.Node);

    /// <summary>Adds each node with an agent to its RegistryMirror, and returns those that can load images.</summary>
    private List<LoadNode> ObserveNodes(Dictionary<string, MirrorNodes> mirrors, HashSet<string> leaving)
    {
        var now = time.GetUtcNow();
        var nodes = new List<LoadNode>();
        foreach (var node in cache.Nodes.Items.Values.Where(addresses.HasAgent))
        {
            var mirror = FindMirror(node, mirrors);
            var report = reports.Of(node.Name);
            mirror?.Add(node, report, now);

            // The node of a deleted RegistryMirror stays until the other pools have its copies.
            var own = mirrors.Count > 0 ? cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror!)) : null;
            if ((mirror?.Spec ?? own?.Spec) is { Mode: MirrorMode.Mirror } pool
                && report?.Reply is { Loading: { } status, Released: false } reply)
            {
                nodes.Add(new LoadNode(node, pool, status, now - report.UnreachableSince)
                {
                    IsReady = LoadNode.CanStore(reply),
                    LeavesPools = leaving.Contains(node.Name),
                });
            }
        }

        return nodes;
    }

    /// <summary>A node of a deleted RegistryMirror keeps its copies if another one is about to take it.</summary>
    private MirrorNodes? FindMirror(Node node, Dictionary<string, MirrorNodes> mirrors) =>
        mirrors.GetValueOrDefault(node.Mirror!) ?? mirrors.GetValueOrDefault(assignments.Of(node).Mirror ?? "");

    private async Task<IEnumerable<string>> ListSystemImagesAsync(CancellationToken cancellationToken)
    {
        if (_operatorImages is null)
        {
            var operators = new ListOptions { Namespace = options.Namespace, LabelSelector = OperatorSelector };
            var pods = await client.ListAsync(Kinds.Pod, operators, cancellationToken);
            _operatorImages = [.. pods.Items.SelectMany(pod => pod.Spec?.Containers ?? []).Select(container => container.Image ?? "")];
        }

        return cache.Mirrors.Items.Values.SelectMany(mirror => new[] { mirror.Spec.Agent.Image, mirror.Spec.Bootstrap.SandboxImage })
            .Concat(reports.All.Select(report => report.Value.Reply?.SandboxImage))
            .Concat(_operatorImages).Append(options.AgentImage).OfType<string>().Distinct(StringComparer.Ordinal);
    }
}
