using Peili.Crds;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Reads the results of a set's pull pods into the history, and into the digests that the set's tags stand for.</summary>
internal sealed class PullOutcomes
{
    /// <summary>Fifty nodes can fail with dozens of images at once. The status names every image.</summary>
    private const int MaxFailureEvents = 10;

    /// <summary>Time in which an agent reports an image that its kubelet has pulled.</summary>
    private static readonly TimeSpan s_reportTime = TimeSpan.FromSeconds(30);

    private readonly PullHistory _history;
    private readonly ImageStatus[] _images;
    private readonly List<(bool IsWarning, string Reason, string Message)> _events = [];
    private readonly List<Node> _unreported = [];

    public PullOutcomes(SetObservation seen, PullHistory history)
    {
        _history = history;
        _images = [.. seen.Images];
        Seen = seen with { Images = _images };
        foreach (var pod in seen.Pods.Where(pod => pod.Metadata.DeletionTimestamp is null))
        {
            var name = PullPod.NodeOf(pod);
            if (!history.Pods[name].IsFinished && (seen.FindNode(name) is not { } node || TryFinish(pod, node)))
            {
                history.Pods[name] = history.Pods[name] with { IsFinished = true };
            }
        }

        for (var image = 0; image < _images.Length; image++)
        {
            AdoptDigest(image);
        }
    }

    /// <summary>The observation, with the images as the pulls have left them.</summary>
    public SetObservation Seen { get; }

    public IReadOnlyList<(bool IsWarning, string Reason, string Message)> Events => _events;

    /// <summary>The nodes whose last report is older than the end of their pull.</summary>
    public IReadOnlyList<Node> Unreported => _unreported;

    /// <summary>The time as the API has it, in whole seconds.</summary>
    private DateTimeOffset Now => DateTimeOffset.FromUnixTimeSeconds(Seen.Now.ToUnixTimeSeconds());

    /// <summary>Takes the digest that nodes have, unless a pull of a listed tag is to tell it.</summary>
    private void AdoptDigest(int image)
    {
        var mayAdopt = _images[image].Workload.Length > 0 ? Seen.RunSince.ContainsKey(_images[image].Name) : !Seen.MayMove(image);
        if (_images[image].Digest.Length == 0 && mayAdopt
            && Seen.Watched.IsSettled(Seen.ReferenceOf(image)) && Seen.MostHeld(image) is { } digest)
        {
            _images[image] = _images[image] with { Digest = digest };
        }
    }

    private bool TryFinish(Pod pod, Node node)
    {
        // Failures are reported at once, also while other images of the pod are still being pulled.
        var results = Seen.ResultsOf(pod);
        var missing = string.Concat(Seen.Secrets.Missing.Select(name => $"; there is no Secret {name} in namespace {pod.Key.Namespace}"));
        foreach (var result in results.Where(result => result.Reason is not null && !ConfirmsDeletion(node, result)))
        {
            var reason = IsDenied(result) ? PullResult.PullDenied : result.Reason;
            Fail(node, result with { Reason = reason, Message = $"{result.Message}{missing}" });
        }

        // A pod of an earlier leader or of earlier credentials is given up: nodes might answer it in place of the registry.
        if (results.Any(result => !result.IsSettled && !Seen.IsPermitted(Seen.PositionOf(result.Image)) && !IsVerified(node, result.Image)))
        {
            return true;
        }

        if (!results.All(result => result.IsSettled) || !IsReported(node, [.. results.Where(result => result.IsPulled)]))
        {
            return false;
        }

        foreach (var result in results)
        {
            var image = Seen.PositionOf(result.Image);
            if (result.IsPulled || result.Kind == FailureKind.Shared)
            {
                _history.Doubts.Resolve(result.Image, Seen.Now);
            }

            if (ConfirmsDeletion(node, result))
            {
                _images[image] = _images[image] with { CheckedAt = Now, PulledAt = _images[image].PulledAt ?? Now };
            }
            else if (!result.IsPulled)
            {
                _history.BackOff(node, result.Image, Seen.Now);
                TakeRefusal(image, result);
            }
            else if (Accept(node, image, result.ImageId) is var (reason, message))
            {
                Fail(node, result with { Reason = reason, Message = message });
                _history.BackOff(node, result.Image, Seen.Now);
            }
        }

        return true;
    }

    /// <summary>
    /// Whether the set's credentials cannot pull the image of a workload. Some registries answer 404 to unauthorized clients, so an
    /// image counts as deleted, and is served without credentials, only if the set has pulled it before.
    /// </summary>
    private bool IsDenied(PullResult result) => Seen.PositionOf(result.Image) is var image && _images[image].Workload.Length > 0
        && (result.IsUnauthorized || (result.IsNotFound && !Seen.IsPermitted(image) && _images[image].DeletedAt is null));

    private bool IsVerified(Node node, string image) => _history.Pods[node.Name].Verifies.Contains(image);

    /// <summary>The check of a deleted image is expected to fail. An outage changes nothing about it either.</summary>
    private bool ConfirmsDeletion(Node node, PullResult result) =>
        result.Reason is "ErrImagePull" or "ImagePullBackOff" && _images[Seen.PositionOf(result.Image)] is { DeletedAt: not null } image
        && _history.Pods[node.Name].Checks.Contains(result.Image)
        && (result.IsNotFound || (image.PulledAt is not null && !result.IsUnauthorized));

    private bool IsReported(Node node, PullResult[] pulled)
    {
        var settledAt = _history.Pods[node.Name].SettledAt ?? Seen.Now;
        _history.Pods[node.Name] = _history.Pods[node.Name] with { SettledAt = settledAt };
        if (pulled.Length == 0 || Seen.Now - settledAt >= s_reportTime)
        {
            return true;
        }

        if (Seen.Watched.SeenAt(node.Name) <= settledAt)
        {
            _unreported.Add(node);
            return false;
        }

        return pulled.All(result => Seen.DigestOn(node.Name, Seen.PositionOf(result.Image)) is not null);
    }

    private void Fail(Node node, PullResult result)
    {
        // A first disagreement on the digest is usually a tag that has moved, which the check that follows reports.
        if (_history.Fail(node, result, Seen.Now) && result.Kind != FailureKind.OtherDigest && _events.Count < MaxFailureEvents)
        {
            _events.Add((true, result.Reason!, $"{result.Image} on {node.Name}: {result.Message}"));
        }
    }

    /// <summary>Takes a pull that the kubelet has completed. Returns the reason if it does not count.</summary>
    private (string Reason, string Message)? Accept(Node node, int image, string imageId)
    {
        var before = _images[image];
        if (Seen.DigestOn(node.Name, image) is not { } digest)
        {
            return (PullResult.ImageGone, "the kubelet pulled the image, but containerd does not have it");
        }

        if (Seen.HasUnusable(node, image))
        {
            return (PullResult.PlatformMissing, $"{digest} has no image for {node.Platform}");
        }

        // The agent has moved the tag back, so the node's digest is not the one that was pulled.
        if (Seen.Watched.Find(node.Name, Seen.ReferenceOf(image)) is { ForeignDigest: [_, ..] foreign }
            && imageId.EndsWith(foreign, StringComparison.Ordinal))
        {
            return (PullResult.PlatformMissing, $"{foreign} has no image for {node.Platform}");
        }

        if (_history.Pods[node.Name].ByDigest.ContainsKey(before.Name) && before.Digest.Length > 0)
        {
            digest = before.Digest;
        }

        var isMoved = before.Digest.Length > 0 && before.Digest != digest;
        if (isMoved && Seen.MayMove(image) && !ProvesMove(node, image))
        {
            _images[image] = before with { CheckedAt = null };
            return (PullResult.OtherDigest, $"the pull delivered {digest}, not {before.Digest}. The registry may be down");
        }

        if (isMoved)
        {
            _events.Add((false, "TagMoved", $"{before.Name} moved from {before.Digest} to {digest}"));
            _history.ForgetOtherDigests(before.Name);
        }

        var isVerified = IsVerified(node, before.Name);
        _history.Succeed(node, before.Name, Seen);
        _images[image] = before with
        {
            Digest = digest,
            CheckedAt = Seen.MayMove(image) || before.DeletedAt is not null ? Now : null,
            PulledAt = before.PulledAt ?? (isVerified ? Now : null),
            DeletedAt = isMoved || isVerified ? null : before.DeletedAt,
            Reason = "",
            Message = "",
        };
        return null;
    }

    /// <summary>
    /// In an outage, a node that lacks the set's digest may get an older one from its own store or from a peer. A node that had the
    /// set's digest does not. Any other node's pull counts only if no such node can check.
    /// </summary>
    private bool ProvesMove(Node node, int image) => _history.Pods[node.Name].Checks.Contains(_images[image].Name)
        || !Seen.HoldersOf(image).Any(other => !_history.IsBroken(other, _images[image].Name));

    /// <summary>
    /// Rejected credentials end the registry's permission. If it has deleted what nodes hold, agents serve that to each other's kubelets
    /// from now on.
    /// </summary>
    private void TakeRefusal(int position, PullResult result)
    {
        var image = _images[position];
        if (result.IsUnauthorized)
        {
            _images[position] = image with { PulledAt = null };
        }
        else if (result.IsNotFound && image.DeletedAt is not null)
        {
            _images[position] = image with { CheckedAt = Now, PulledAt = image.PulledAt ?? Now };
        }
        else if (result.IsNotFound && Seen.IsPermitted(position) && Seen.MostHeld(position) is { } held)
        {
            var digest = image.Digest.Length > 0 ? image.Digest : held;
            _images[position] = image with { DeletedAt = Now, CheckedAt = Now, Digest = digest };
            _events.Add((true, "DeletedAtRegistry", $"The registry no longer has {image.Name}; the nodes keep {digest}"));
        }
    }
}
