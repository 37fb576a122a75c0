using Peili.AgentApi;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Follows the staging of a set's images, and decides which nodes stage before they pull. kubelet pulls one image at a time, so a pull
/// that has to unpack delays every other pod on its node. Whatever keeps a node from staging lets it pull without.
/// </summary>
internal sealed class StagePlan
{
    /// <summary>The longest time without progress. Staging pauses while kubelet pulls, so on a busy node it might never end.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(15);

    /// <summary>Time in which an agent confirms a request.</summary>
    private static readonly TimeSpan s_confirmTime = TimeSpan.FromMinutes(2);

    /// <summary>Time in which peers find an image that a node has just pulled. The agent retries meanwhile.</summary>
    private static readonly TimeSpan s_announceTime = TimeSpan.FromSeconds(20);

    private readonly SetObservation _seen;
    private readonly PullHistory _history;
    private readonly Dictionary<(int Image, string Platform), bool> _sources = [];
    private readonly Dictionary<int, string> _references = [];
    private readonly ILookup<string, Node> _active;

    public StagePlan(SetObservation seen, PullHistory history)
    {
        (_seen, _history) = (seen, history);
        foreach (var (name, before) in history.Staged.ToArray())
        {
            StagedImage[] images = seen.FindNode(name) is { } node
                ? [.. before.Where(image => IsWanted(node, image)).Select(image => Advance(node, image))]
                : [];
            if (images.Length == 0)
            {
                history.Staged.Remove(name);
            }
            else if (!images.SequenceEqual(before))
            {
                history.Staged[name] = images;
            }
        }

        var responding = history.Staged.Keys.Where(seen.Watched.IsReachable).ToList();
        BusyNodes = responding.Count(IsBusy);
        _active = responding.Where(node => IsBusy(node) || history.Pods.ContainsKey(node))
            .SelectMany(node => history.Staged[node].Select(image => (image.Image, Node: node)))
            .ToLookup(staging => staging.Image, staging => seen.FindNode(staging.Node)!, StringComparer.Ordinal);
    }

    /// <summary>The number of responding nodes that are staging.</summary>
    public int BusyNodes { get; }

    /// <summary>Describes one staging that has just been given up; null if none was.</summary>
    public string? GivenUp { get; private set; }

    /// <summary>Whether a node is staging. It gets one pod for all its images afterwards.</summary>
    public bool IsBusy(string node) => _history.Staged.GetValueOrDefault(node)?.Any(image => !image.IsOver) == true;

    /// <summary>The responding nodes that were asked to stage an image, and are staging or pulling something.</summary>
    public IEnumerable<Node> NodesAt(int image) => _active[_seen.Images[image].Name];

    public bool WasAsked(Node node, int image) =>
        _history.Staged.GetValueOrDefault(node.Name)?.Any(staged => staged.Image == _seen.Images[image].Name) == true;

    /// <summary>A node with the startup taint has no pods that a pull could delay, and staging would only prolong its wait.</summary>
    public bool CanStage(Node node) => !node.HasStartupTaint(_seen.StartupTaint);

    /// <summary>Whether any node of the cluster has the image's layers for a platform.</summary>
    public bool HasSource(int image, string platform) => _sources.TryGetValue((image, platform), out var has) ? has
        : _sources[(image, platform)] = _seen.Watched.HoldersOf(_seen.ReferenceOf(image)).Any(node =>
            _seen.Watched.Find(node, _seen.ReferenceOf(image)) is { Layers: LayerState.Complete or LayerState.Filling } held
            && held.Digest == _seen.Images[image].Digest && _seen.Watched.PlatformOf(node) == platform && _seen.Watched.IsReachable(node));

    /// <summary>
    /// Whether a node is to stage an image before it pulls. A set with copies tries node after node while pulls fail, and staging there
    /// would fill them all.
    /// </summary>
    public bool IsNeeded(Node node, int image) => HasSource(image, node.Platform) && CanStage(node) && !WasAsked(node, image)
        && (_seen.Set.Spec.Copies == 0 || !_history.HasFailed(node, _seen.Images[image].Name));

    /// <summary>The new images go first: the agent stages in this order, and gives up the last when the disk fills.</summary>
    public void Start(Node node, IEnumerable<int> images) => _history.Staged[node.Name] =
    [
        .. images.Select(image => new StagedImage(_seen.Images[image].Name, ReferenceOf(image), _seen.Now)),
        .. _history.Staged.GetValueOrDefault(node.Name) ?? [],
    ];

    private string ReferenceOf(int image) => _references.TryGetValue(image, out var reference) ? reference
        : _references[image] = ImageReferences.Pin(_seen.ReferenceOf(image), _seen.Images[image].Digest);

    private bool IsWanted(Node node, StagedImage staged) => _seen.Contains(staged.Image) && _seen.PositionOf(staged.Image) is var image
        && staged.Reference == ReferenceOf(image) && !_seen.Has(node, image)
        && (_seen.Set.Spec.Copies == 0 || (_seen.ShortageOf(image, node.Platform) > 0 && !_history.HasFailed(node, staged.Image)));

    private StagedImage Advance(Node node, StagedImage staged)
    {
        if (staged.IsOver)
        {
            return staged;
        }

        var state = _seen.Staging?.StateOf(node.Name, staged.Reference);
        if (state == StagingState.Staging && _seen.Staging!.ProgressOf(node.Name) is var progress && progress != staged.Progress)
        {
            staged = staged with { Progress = progress, ProgressAt = _seen.Now };
        }

        var patience = state switch
        {
            null => staged.IsConfirmed ? s_deadline : s_confirmTime,
            StagingState.Staging => s_deadline,
            StagingState.NoSource => s_announceTime,
            _ => TimeSpan.Zero,
        };
        var isOver = _seen.Now - staged.ProgressAt >= patience;

        // The last two would repeat for every image on such a node.
        if (isOver && state is not (StagingState.Staged or StagingState.Pulled or StagingState.Unsupported or StagingState.NotAllowed))
        {
            var cause = state is null or StagingState.Staging ? "Timeout" : $"{state}";
            GivenUp ??= $"{staged.Image} is not staged on {node.Name} ({cause}); the kubelet pulls it without";
        }

        return staged with { IsConfirmed = staged.IsConfirmed || state is not null, IsOver = isOver };
    }
}
