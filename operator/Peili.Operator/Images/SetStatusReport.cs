using System.Globalization;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Common;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>Makes the status of an ImageSet.</summary>
internal static class SetStatusReport
{
    public const string Ready = "Ready";
    public const string Degraded = "Degraded";
    public const string Stalled = "Stalled";

    private const string NoNodes = "NoNodes";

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
    public static ImageSetStatus Of(SetObservation seen, PullHistory history, int pulling)
    {
        var copies = Enumerable.Range(0, seen.Images.Count).Select(image => seen.Nodes.Count(node => seen.IsCopy(node, image))).ToArray();
        var failures = history.Failures
            .Select(each => (Node: seen.FindNode(each.Key.Node)!, Image: seen.PositionOf(each.Key.Image), Failure: each.Value))
            .Where(each => Matters(seen, each.Node, each.Image, each.Failure, copies[each.Image]))
            .OrderByDescending(each => each.Failure.At).ToList();
        var newest = failures.DistinctBy(each => each.Image).ToDictionary(each => each.Image);
        var images = seen.Images.Select((image, position) => newest.TryGetValue(position, out var last)
            ? image with { Nodes = copies[position], Reason = last.Failure.Reason, Message = $"{last.Node.Name}: {last.Failure.Message}" }
            : WithoutFailure(seen, position, copies[position])).ToArray();
        var failed = failures.DistinctBy(each => each.Node.Name, StringComparer.Ordinal).Count();
        var ready = seen.Set.Spec.Copies == 0
            ? seen.Nodes.Count(node => Enumerable.Range(0, images.Length).All(image => seen.IsCopy(node, image)))
            : Math.Min(seen.Copies, images.Length == 0 ? 0 : images.Min(image => image.Nodes));
        var wrong = images.FirstOrDefault(image => image.Reason.Length > 0);
        return new ImageSetStatus
        {
            ObservedGeneration = seen.Set.Metadata.Generation,
            ImageCount = images.Length,
            Size = SizeOf(seen),
            Nodes = new ImageSetNodes { Wanted = seen.Copies, Ready = ready, Pulling = pulling, Failed = failed, Unavailable = seen.Unavailable.Count },
            Images = images,
            Conditions = Conditions(
                seen.Set,
                seen.Now,
                ReadyOf(seen, ready, wrong),
                wrong is null ? (Degraded, "False", "AsExpected", "No pull fails.") : (Degraded, "True", wrong.Reason, $"{wrong.Name}: {wrong.Message}"),
                images.Length == 0
                    ? (Stalled, "True", "NoImages", "spec.images is empty.")
                    : (Stalled, "False", "Accepted", "The spec is valid.")),
        };
    }

    /// <summary>
    /// Accepted, and rolled out: what Helm, Flux and Argo CD wait for. In a large cluster some node always comes or goes, so from then on how each stands is in the counts and in the
    /// message, and changes nothing here. The condition Ready of a RegistryMirror is alike.
    /// </summary>
    private static (string Type, string Status, string Reason, string Message) ReadyOf(SetObservation seen, int ready, ImageStatus? wrong)
    {
        var unavailable = string.Concat(seen.Unavailable.GroupBy(node => node.Why, StringComparer.Ordinal).Select(nodes => $" Not on {Names.Of([.. nodes.Select(node => node.Node)])}: {nodes.Key}."));
        if (seen.Images.Count == 0)
        {
            return (Ready, "False", "NoImages", "spec.images is empty.");
        }

        if (seen.Nodes.Count == 0)
        {
            return seen.Unavailable.Count == 0
                ? (Ready, "False", NoNodes, "No selected node belongs to a RegistryMirror.")
                : (Ready, "False", "NoAvailableNodes", $"None of the selected nodes can have images.{unavailable}");
        }

        if (seen.Copies > seen.Nodes.Count)
        {
            var shortage = $"spec.copies is {seen.Copies}, but only {seen.Nodes.Count} of the selected nodes can have images.";
            return (Ready, "False", "TooFewNodes", $"{shortage}{unavailable}");
        }

        var wasRolledOut = seen.Set.Status?.Conditions.Any(condition => condition is { Type: Ready, Status: "True", Reason: not NoNodes }
            && condition.ObservedGeneration == seen.Set.Metadata.Generation) == true;
        var message = $"{ready} of {seen.Copies} nodes have every image.{unavailable}{(wrong is null ? "" : $" {wrong.Name}: {wrong.Message}")}";
        return ready == seen.Copies ? (Ready, "True", "Complete", message)
            : wasRolledOut || seen.Copies - ready <= seen.Copies / 10 ? (Ready, "True", "RolledOut", message)
            : (Ready, "False", wrong is null ? "Pulling" : wrong.Reason, message);
    }

    /// <summary>A failure is reported while it keeps a copy from its node, or keeps a tag from being checked.</summary>
    private static bool Matters(SetObservation seen, Node node, int image, PullFailure failure, int copies) =>
        failure is not { Kind: FailureKind.OtherDigest, Attempts: <= 1 }
        && ((copies < seen.Copies && !seen.Has(node, image))
            || (failure.Kind is FailureKind.Shared or FailureKind.Platform && seen.IsCheckDue(image)));

    private static ImageStatus WithoutFailure(SetObservation seen, int position, int nodes)
    {
        var image = seen.Images[position];
        if (nodes < seen.Copies && MissingLayers.Find(seen, position) is var (cause, remedy))
        {
            return image with { Nodes = nodes, Reason = cause, Message = remedy };
        }

        // What the last leader knew stands until a pull ends.
        return nodes >= Math.Min(seen.Copies, seen.Nodes.Count) || MissingLayers.IsReason(image.Reason)
            ? image with { Nodes = nodes, Reason = "", Message = "" }
            : image with { Nodes = nodes };
    }

    private static string SizeOf(SetObservation seen)
    {
        double size = seen.Images.DistinctBy(image => image.Digest.Length > 0 ? image.Digest : image.Name).Sum(image => seen.Nodes
            .Select(node => seen.Watched.SizeOf(node.Name, ImageReferences.Of(image))).DefaultIfEmpty().Max());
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
