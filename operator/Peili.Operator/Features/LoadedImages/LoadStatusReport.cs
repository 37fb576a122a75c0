using Peili.AgentApi;
using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Computes the status of a LoadedImage.</summary>
internal static class LoadStatusReport
{
    private const int MaxMessage = 1024;
    private const string LostMessage = "The image is lost: no node whose agent responds has it";

    /// <param name="planned">The image.</param>
    /// <param name="uploadError">The error of the last call to its upload's node.</param>
    /// <param name="mirrors">The nodes of each RegistryMirror that mirrors.</param>
    /// <param name="before">Its stored status, which has the times of the last transitions.</param>
    /// <param name="now">The time of a transition.</param>
    public static LoadedImageStatus Of(
        PlannedImage planned, string? uploadError, IReadOnlyCollection<MirrorNodes> mirrors, LoadedImageStatus? before, DateTimeOffset now)
    {
        var image = planned.Image;
        var holders = planned.Keepers.Where(node => node.Holds(image.Spec.Content!.Digest)).ToList();
        var ready = Ready(planned, holders);
        List<Condition> conditions = [ready];
        if (image.Spec.Content is not null)
        {
            var wasConfirmed = before?.ObservedGeneration == image.Metadata.Generation
                && before?.Find(LoadedImageStatus.Degraded) is { Reason: not LoadedImageReasons.NameUnconfirmed };
            conditions.Add(Degraded(ready, [.. Shortfalls.Of(planned, ready, mirrors, wasConfirmed)]));
        }

        if (image.Spec.Upload is not null)
        {
            conditions.Add(Uploading(planned, uploadError));
        }

        return new LoadedImageStatus
        {
            ObservedGeneration = image.Metadata.Generation,
            Conditions = [.. conditions.Select(Dated)],
            Copies = holders.Count,
            Nodes = [.. holders.Select(node => node.Name).Order(StringComparer.Ordinal)],
            UploadNode = planned.UploadNode?.Name ?? "",
            DownloadToken = planned.DownloadToken,
            Admission = planned.Admission,
        };

        Condition Dated(Condition condition) => (condition with { ObservedGeneration = image.Metadata.Generation })
            .In(before?.Conditions, now).First(other => other.Type == condition.Type);
    }

    /// <summary>Compares field by field, because each plan checks every image.</summary>
    public static bool AreSame(LoadedImageStatus? stored, LoadedImageStatus wanted) => stored is not null
        && stored.ObservedGeneration == wanted.ObservedGeneration && stored.Copies == wanted.Copies
        && stored.UploadNode == wanted.UploadNode && stored.Nodes.SequenceEqual(wanted.Nodes, StringComparer.Ordinal)
        && stored.HoldersDeleted == wanted.HoldersDeleted && stored.AbsentNodes.SequenceEqual(wanted.AbsentNodes, StringComparer.Ordinal)
        && stored.DownloadToken == wanted.DownloadToken && stored.Conditions.SequenceEqual(wanted.Conditions)
        && AreSame(stored.Admission, wanted.Admission);

    /// <summary>Returns true if a status calls this generation of an image lost.</summary>
    public static bool SaysLost(LoadedImageStatus? status, long? generation) =>
        status?.ObservedGeneration == generation && status?.Find(LoadedImageStatus.Ready)?.Message == LostMessage;

    private static bool AreSame(LoadedAdmission? stored, LoadedAdmission? wanted) =>
        stored?.Image == wanted?.Image && stored?.Digest == wanted?.Digest
        && (stored?.RefusedBy ?? []).SequenceEqual(wanted?.RefusedBy ?? [], StringComparer.Ordinal);

    private static Condition Ready(PlannedImage planned, List<LoadNode> holders)
    {
        var spec = planned.Image.Spec;
        if (planned.Refusal is { } refusal)
        {
            return Ready("False", refusal.Reason, refusal.Message);
        }

        if (spec.Content?.Digest is not { } digest)
        {
            return Ready("False", LoadedImageReasons.NoContent, "No upload is complete");
        }

        var summary = $"{holders.Count} of {spec.Copies} copies";
        if (holders.Count >= spec.Copies)
        {
            return Ready("True", LoadedImageReasons.Stored, summary);
        }

        if (planned.IsLost)
        {
            return Ready("False", LoadedImageReasons.NoCopy, LostMessage);
        }

        // A node finds no source until the first holder has announced its blobs.
        var others = planned.Keepers.Where(node => node.IsReachable).Except(holders).ToList();
        if (others.Exists(node => node.CopyOf(digest) is null or { State: CopyState.Copying }))
        {
            return Ready("Unknown", LoadedImageReasons.Copying, summary);
        }

        if (holders.Count == 0)
        {
            return Ready("False", LoadedImageReasons.NoCopy, "No node whose agent responds has the image");
        }

        if (others.OrderBy(node => node.CopyOf(digest)!.State).FirstOrDefault() is not { } failed)
        {
            return Ready("True", LoadedImageReasons.FewerCopies, $"{summary}; no other node can keep one now");
        }

        var copy = failed.CopyOf(digest)!;
        return copy.State == CopyState.NoSource
            ? Ready("Unknown", LoadedImageReasons.Copying, $"{summary}; {failed.Name}: {copy.Message}")
            : Ready("False", LoadedImageReasons.CopyFailed, $"{summary}; {failed.Name}: {copy.Message}");
    }

    private static Condition Degraded(Condition ready, List<Shortfall> shortfalls)
    {
        if (shortfalls.Count == 0)
        {
            return Of(LoadedImageStatus.Degraded, ready.Status == "True" ? "False" : "Unknown", ready.Reason, ready.Message);
        }

        // A long error of an agent must leave room for the remedies.
        var problems = string.Join(". ", shortfalls.Select(shortfall => shortfall.Problem));
        var remedies = string.Join(". ", shortfalls.Select(shortfall => shortfall.Remedy));
        var message = problems[..Math.Min(problems.Length, MaxMessage / 2)] + LoadedImageStatus.RemedySeparator + remedies;
        return Of(LoadedImageStatus.Degraded, "True", shortfalls[0].Reason, message);
    }

    private static Condition Uploading(PlannedImage planned, string? error)
    {
        if (planned.UploadRefusal is { } refusal)
        {
            return Of(LoadedImageStatus.Uploading, "False", refusal.Reason, refusal.Message);
        }

        return error is null
            ? Of(LoadedImageStatus.Uploading, "True", LoadedImageReasons.UploadAccepted, $"{planned.UploadNode!.Name} accepts the blobs")
            : Of(LoadedImageStatus.Uploading, "Unknown", LoadedImageReasons.AwaitingAgent, $"{planned.UploadNode!.Name}: {error}");
    }

    private static Condition Ready(string status, string reason, string message) => Of(LoadedImageStatus.Ready, status, reason, message);

    private static Condition Of(string type, string status, string reason, string message) =>
        new() { Type = type, Status = status, Reason = reason, Message = message[..Math.Min(message.Length, MaxMessage)] };
}
