using System.Globalization;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Common;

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
    public static ImageSetStatus Of(SetObservation seen, PullFailures failures, int pulling, DateTimeOffset now)
    {
        var images = seen.Images.Select((image, position) => Of(seen, failures, image, position)).ToArray();
        var failed = failures.Nodes.Count();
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
                now,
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
                ? (Ready, "True", NoNodes, "No selected node belongs to a RegistryMirror.")
                : (Ready, "False", "NoAvailableNodes", $"None of the selected nodes can have images.{unavailable}");
        }

        var wasRolledOut = seen.Set.Status?.Conditions.Any(condition => condition is { Type: Ready, Status: "True", Reason: not NoNodes } && condition.ObservedGeneration == seen.Set.Metadata.Generation) == true;
        var message = $"{ready} of {seen.Copies} nodes have every image.{unavailable}{(wrong is null ? "" : $" {wrong.Name}: {wrong.Message}")}";
        return ready == seen.Copies ? (Ready, "True", "Complete", message)
            : wasRolledOut || seen.Copies - ready <= seen.Copies / 10 ? (Ready, "True", "RolledOut", message)
            : (Ready, "False", wrong is null ? "Pulling" : wrong.Reason, message);
    }

    private static ImageStatus Of(SetObservation seen, PullFailures failures, ImageStatus image, int position)
    {
        var nodes = seen.Nodes.Count(node => seen.IsCopy(node, position));
        if (failures.Newest(image.Name) is var (node, reason, message))
        {
            return image with { Nodes = nodes, Reason = reason, Message = $"{node}: {message}" };
        }

        if (nodes < seen.Copies && MissingLayers.Find(seen, position) is var (cause, remedy))
        {
            return image with { Nodes = nodes, Reason = cause, Message = remedy };
        }

        // What the last leader knew stands until a pull ends.
        return nodes >= seen.Copies || MissingLayers.IsReason(image.Reason)
            ? image with { Nodes = nodes, Reason = "", Message = "" }
            : image with { Nodes = nodes };
    }

    private static string SizeOf(SetObservation seen)
    {
        double size = seen.Images.Sum(image => seen.Nodes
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
