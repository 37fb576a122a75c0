using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.LoadedImages.Room;

/// <summary>Finds the former digests of a load's tags that cannot return, and that nothing needs. They would stay lost.</summary>
internal static class LostFormers
{
    /// <summary>Returns true if an image is lost, and the Nodes of all its holders are deleted.</summary>
    public static bool CannotReturn(LoadedImage image) =>
        image.Status is { HoldersDeleted: true } status && status.ObservedGeneration == image.Metadata.Generation;

    /// <summary>Returns the former digests that cannot return, including those that the tags will leave.</summary>
    public static List<Removal> FindCandidates(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var targets = images.ToLookup(image => $"{image.Name}", image => $"{image.Target.Digest}", StringComparer.Ordinal);
        var permanent = existing.Where(image => !FormerDigests.IsFormer(image)).Select(image => image.Key).ToHashSet();
        var candidates = new List<Removal>();
        foreach (var image in existing.Where(CannotReturn))
        {
            if (FormerDigests.IsFormer(image) && targets.Contains(FormerDigests.TagOf(image)!))
            {
                candidates.Add(new Removal(image, Place: null, IsDisplaced: false));
            }
            else if (targets[image.Spec.Image].FirstOrDefault() is { } next && FormerDigests.FindFormer(image, next) is { } former
                && !permanent.Contains(former.Key))
            {
                candidates.Add(new Removal(former, Place: null, IsDisplaced: true));
            }
        }

        // A load can bring a lost digest back.
        var loading = targets.SelectMany(digests => digests).ToHashSet(StringComparer.Ordinal);
        return candidates.FindAll(candidate => !loading.Contains(candidate.Image.Spec.Content!.Digest));
    }

    /// <summary>Returns the candidates that a complete search finds unused. Each one that stays gets a line.</summary>
    public static async Task<List<Removal>> ChooseAsync(
        ApiClient client, List<Removal> candidates, Action<string> writeLine, CancellationToken cancellationToken)
    {
        if (candidates.Count == 0)
        {
            return [];
        }

        var mentions = new ImageMentions(candidates.Select(candidate => candidate.Image));
        var unread = await mentions.SearchAsync(client, cancellationToken);
        var unused = new List<Removal>();
        foreach (var candidate in candidates)
        {
            var name = candidate.Image.Spec.Image;
            var remedy = $"If nothing needs it: kubectl peili unload {name}";
            if (mentions.FindUser(candidate.Image) is { } user)
            {
                writeLine($"warning: {name} is lost, but {user} names it. {remedy}");
            }
            else if (unread.Count > 0)
            {
                writeLine($"warning: {name} is lost, but not all workloads can be listed. {remedy}");
            }
            else
            {
                unused.Add(candidate);
            }
        }

        return unused;
    }
}
