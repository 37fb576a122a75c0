using System.Globalization;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Common;

namespace Peili.Operator.Features.ImageSets;

/// <summary>Makes the status of an ImageSet.</summary>
internal static class SetStatusReport
{
    public const string Ready = "Ready";
    public const string Degraded = "Degraded";
    public const string Stalled = "Stalled";

    private const string NoNodes = "NoNodes";
    private const string NoImages = "spec.images is empty, and spec.workloads is unset.";
    private const int MaxWholeMessages = 32;
    private const int ShortMessage = 200;

    private static readonly string[] s_units = ["", "k", "M", "G", "T"];

    /// <summary>The status of a set whose spec breaks rules that its server does not enforce.</summary>
    public static ImageSetStatus Of(ImageSet set, IReadOnlyList<ValidationError> errors, DateTimeOffset now)
    {
        var message = string.Join("; ", errors);
        return (set.Status ?? new ImageSetStatus()) with
        {
            ObservedGeneration = set.Metadata.Generation,
            ImageCount = set.Spec.Images.Count,
            Conditions = Conditions(
                set,
                now,
                (Ready, "False", "InvalidSpec", message),
                (Degraded, "True", "InvalidSpec", message),
                (Stalled, "True", "InvalidSpec", message)),
        };
    }

    /// <summary>The status as nodes and pulls are.</summary>
    public static ImageSetStatus Of(SetObservation seen, PullHistory history, PinPlan pins, int pulling)
    {
        var failures = history.Failures
            .Select(each => (Node: seen.FindNode(each.Key.Node)!, Image: seen.PositionOf(each.Key.Image), Failure: each.Value))
            .Where(each => Matters(seen, each.Node, each.Image, each.Failure))
            .OrderByDescending(each => each.Failure.Reason == PullResult.PullDenied).ThenByDescending(each => each.Failure.At).ToList();
        var newest = failures.DistinctBy(each => each.Image).ToDictionary(each => each.Image);
        var lost = new LostCopies(seen, history);
        var images = Shorten(seen.Images.Select((image, position) => newest.TryGetValue(position, out var last)
            ? image with { Reason = last.Failure.Reason, Message = $"{last.Node.Name}: {last.Failure.Message}" }
            : WithoutFailure(seen, position, lost, pins, history))
            .Select((image, position) => image with { Nodes = seen.CountsOf(position).Copies }));
        seen = seen with { Images = images };
        var failed = failures.DistinctBy(each => each.Node.Name, StringComparer.Ordinal).Count();
        var required = Enumerable.Range(0, images.Length).Where(seen.IsRequired).ToList();
        var ready = seen.Set.Spec.Copies == 0
            ? seen.Nodes.Count(node => required.TrueForAll(image => seen.IsCopy(node, image)))
            : required.Select(image => seen.Copies - seen.ShortageOf(image)).Append(Math.Min(seen.Copies, seen.Nodes.Count)).Min();
        var problem = ProblemOf(seen);
        return new ImageSetStatus
        {
            ObservedGeneration = seen.Set.Metadata.Generation,
            ImageCount = images.Length,
            Size = SizeOf(seen),
            Nodes = new ImageSetNodes { Wanted = seen.Copies, Ready = ready, Pulling = pulling, Failed = failed, Unavailable = seen.Unavailable.Count },
            PullSecrets = seen.Secrets.Used,
            Images = images,
            Conditions = Conditions(
                seen.Set,
                seen.Now,
                ReadyOf(seen, ready, problem),
                DegradedOf(seen, problem, pins.Describe()),
                images.Length == 0 && seen.Set.Spec.Workloads is null
                    ? (Stalled, "True", "NoImages", NoImages)
                    : (Stalled, "False", "Accepted", "The spec is valid.")),
        };
    }

    private static (string Type, string Status, string Reason, string Message) DegradedOf(
        SetObservation seen, (string Reason, string Message)? problem, string? unpinned)
    {
        var uncovered = UncoveredPlatforms.Describe(seen);
        var notes = string.Join(' ', new[] { unpinned, uncovered, PartialIndexes.Describe(seen) }.OfType<string>());
        if ((problem ?? WarningOf(seen)) is var (reason, message))
        {
            return (Degraded, "True", reason, $"{message} {notes}".TrimEnd());
        }

        if (unpinned is not null)
        {
            return (Degraded, "True", ImageSetReasons.NotPinned, notes);
        }

        if (notes.Length == 0)
        {
            return (Degraded, "False", ImageSetReasons.AsExpected, "No pull fails.");
        }

        return (Degraded, "False", uncovered is null ? ImageSetReasons.EntriesMissing : ImageSetReasons.PlatformWithoutCopy, notes);
    }

    /// <summary>The first failure, followed by the images that their registry refuses to the set; null if all is well.</summary>
    private static (string Reason, string Message)? ProblemOf(SetObservation seen)
    {
        var first = seen.WorkloadProblem ?? seen.Images.Index()
            .Where(image => image.Item.Reason is not ("" or SetImages.AwaitingPod or PullResult.PullDenied or ImageSetReasons.NotPinned))
            .Select(image => ((string, string)?)(image.Item.Reason, Describe(seen, image.Index))).FirstOrDefault();
        return RefusedImages.Describe(seen) is { } refusals
            ? (first?.Reason ?? PullResult.PullDenied, $"{first?.Message} {refusals}".TrimStart())
            : first;
    }

    private static string Describe(SetObservation seen, int position)
    {
        var image = seen.Images[position];
        var isHeldBack = image.Reason is "ErrImagePull" or "ImagePullBackOff" && !seen.IsPermitted(position) && image.Nodes > 0
            && !RefusedImages.IsDeletedOrHidden(seen, position);
        return isHeldBack
            ? $"{image.Name}: {image.Message}. Nodes have the image, but the set copies it only after its registry has accepted "
                + "spec.imagePullSecrets. For an image that every pod may use, set spec.allowUnverified."
            : $"{image.Name}: {image.Message}";
    }

    /// <summary>What does not keep the set from being ready, but would fail it later; null if nothing would.</summary>
    private static (string Reason, string Message)? WarningOf(SetObservation seen) => seen.Secrets.Lost.Count == 0
        ? seen.WorkloadWarning ?? UnusableCopies.Find(seen)
        : (ImageSetReasons.SecretMissing, $"There is no Secret {Names.Of([.. seen.Secrets.Lost])} any more, so the set makes no copies "
            + "during an outage. Create it again, or remove it from spec.imagePullSecrets.");

    /// <summary>A thousand whole errors would exceed the size that the API server stores.</summary>
    private static ImageStatus[] Shorten(IEnumerable<ImageStatus> images)
    {
        var whole = 0;
        return
        [
            .. images.Select(image => image.Message.Length > ShortMessage && ++whole > MaxWholeMessages
                ? image with { Message = string.Concat(image.Message.EnumerateRunes().Take(ShortMessage)) }
                : image),
        ];
    }

    /// <summary>
    /// Accepted, and rolled out: what Helm, Flux and Argo CD wait for. In a large cluster some node always comes or goes, so from then on how each stands is in the counts and in the
    /// message, and changes nothing here. The condition Ready of a RegistryMirror is alike.
    /// </summary>
    private static (string Type, string Status, string Reason, string Message) ReadyOf(
        SetObservation seen, int ready, (string Reason, string Message)? problem)
    {
        var unavailable = string.Concat(seen.Unavailable.GroupBy(node => node.Why, StringComparer.Ordinal).Select(nodes => $" Not on {Names.Of([.. nodes.Select(node => node.Node)])}: {nodes.Key}."));
        if (seen.WorkloadProblem is var (cause, remedy))
        {
            return (Ready, "False", cause, remedy);
        }

        if (seen.Images.Count == 0)
        {
            return seen.Set.Spec.Workloads is null
                ? (Ready, "False", "NoImages", NoImages)
                : (Ready, "False", "NoWorkloads", "spec.workloads selects no workload with an image to pull.");
        }

        if (seen.Nodes.Count == 0)
        {
            return seen.Unavailable.Count == 0
                ? (Ready, "False", NoNodes, "Each selected node is cordoned, or belongs to no RegistryMirror.")
                : (Ready, "False", "NoAvailableNodes", $"None of the selected nodes can have images.{unavailable}");
        }

        if (seen.Copies > seen.Nodes.Count)
        {
            var shortage = $"spec.copies is {seen.Copies}, but only {seen.Nodes.Count} of the selected nodes can have images.";
            return (Ready, "False", "TooFewNodes", $"{shortage}{unavailable}");
        }

        var wasRolledOut = seen.Set.Status?.Conditions.Any(condition => condition is { Type: Ready, Status: "True", Reason: not NoNodes }
            && condition.ObservedGeneration == seen.Set.Metadata.Generation) == true;
        string[] awaited = [.. seen.Images.Where((_, image) => seen.AwaitsPod(image)).Select(image => image.Name)];
        var waiting = awaited.Length == 0 ? "" : $" Left out until a pod runs them: {Names.Of(awaited)}.";
        var every = Enumerable.Range(0, seen.Images.Count).All(seen.IsRequired) ? "every image" : "every image that the set can pull";
        var message = $"{ready} of {seen.Copies} nodes have {every}.{unavailable}{waiting} {problem?.Message}".TrimEnd();
        if (Enumerable.Range(0, seen.Images.Count).Any(image => IsDeniedItsCopies(seen, image)))
        {
            return (Ready, "False", PullResult.PullDenied, message);
        }

        return ready == seen.Copies ? (Ready, "True", "Complete", message)
            : wasRolledOut || seen.Copies - ready <= seen.Copies / 10 ? (Ready, "True", "RolledOut", message)
            : (Ready, "False", problem?.Reason ?? "Pulling", message);
    }

    /// <summary>Unlike a node that comes or goes, this does not end by itself. So it counts after the rollout too.</summary>
    private static bool IsDeniedItsCopies(SetObservation seen, int image) =>
        seen.Set.Spec.Copies > 0 && seen.Images[image].Reason == PullResult.PullDenied && seen.ShortageOf(image) > 0;

    /// <summary>A failure is reported while it keeps a copy from its node, or keeps an image from being checked.</summary>
    private static bool Matters(SetObservation seen, Node node, int image, PullFailure failure) =>
        failure is not { Kind: FailureKind.OtherDigest, Attempts: <= 1 }
        && ((seen.ShortageOf(image, node.Platform) > 0 && !seen.Has(node, image))
            || (failure.Kind is FailureKind.Shared or FailureKind.Platform && (seen.IsCheckDue(image) || seen.NeedsPermission(image))));

    private static ImageStatus WithoutFailure(SetObservation seen, int position, LostCopies lost, PinPlan pins, PullHistory history)
    {
        var (image, nodes) = (seen.Images[position], seen.Copies - seen.ShortageOf(position));
        if (seen.Watched.IsLeftOut(seen.ReferenceOf(position)))
        {
            var limit = $"All ImageSets together have more images than the agents watch: {WatchList.MaxImages}, or 512 KiB of references.";
            return image with { Reason = SetImages.TooManyImages, Message = limit };
        }

        if (seen.AwaitsPod(position))
        {
            return image with { Reason = SetImages.AwaitingPod, Message = "No pod of a selected workload has run the image yet." };
        }

        if (nodes < seen.Copies && MissingLayers.Find(seen, position) is var (cause, remedy))
        {
            return image with { Reason = cause, Message = remedy };
        }

        if (lost.Find(position) is var (loss, advice))
        {
            return image with { Reason = loss, Message = advice };
        }

        // What the last leader knew stands until a pull ends. So does a failure that was not its node's fault.
        var isOfPull = !LostCopies.IsReason(image.Reason) && !MissingLayers.IsReason(image.Reason)
            && image.Reason is not ("" or SetImages.AwaitingPod or SetImages.TooManyImages or ImageSetReasons.NotPinned);
        var stands = isOfPull && nodes < Math.Min(seen.Copies, seen.Nodes.Count) && history.IsUnresolved(image.Name);
        if (stands)
        {
            return image;
        }

        return pins.Describe(position) is { } unpinned
            ? image with { Reason = ImageSetReasons.NotPinned, Message = unpinned }
            : image with { Reason = "", Message = "" };
    }

    private static string SizeOf(SetObservation seen)
    {
        double size = seen.Images.Index().DistinctBy(image => image.Item.Digest.Length > 0 ? image.Item.Digest : image.Item.Name)
            .Sum(image => seen.CountsOf(image.Index).Size);
        var unit = 0;
        for (; size >= 1000 && unit < s_units.Length - 1; unit++)
        {
            size /= 1000;
        }

        return size == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{(size < 10 && unit > 0 ? Math.Round(size, 1) : Math.Round(size))}{s_units[unit]}");
    }

    private static IReadOnlyList<Condition> Conditions(ImageSet set, DateTimeOffset now, params ReadOnlySpan<(string Type, string Status, string Reason, string Message)> conditions)
    {
        var all = set.Status?.Conditions ?? [];
        foreach (var (type, status, reason, message) in conditions)
        {
            all = new Condition { Type = type, Status = status, Reason = reason, Message = message.Length <= 4096 ? message : message[..4096], ObservedGeneration = set.Metadata.Generation }.In(all, now);
        }

        return all;
    }
}
