using System.Globalization;
using System.Text.Json;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Unloads the images below a prefix that nothing uses, and that were last loaded before a time.</summary>
/// <param name="client">The user's client.</param>
/// <param name="prefix">A registry or repository, in its normal form.</param>
/// <param name="cutoff">Images that were loaded later stay.</param>
internal sealed class OldImages(ApiClient client, string prefix, DateTimeOffset cutoff)
{
    /// <summary>
    /// Returns the time of the last load. The API server records each write to the spec in <c>managedFields</c>, whichever version of the
    /// plugin made it. A load that needs no upload sets an annotation.
    /// </summary>
    public static DateTimeOffset? LastLoadOf(LoadedImage image)
    {
        var managers = image.Metadata.Unknown?.TryGetValue("managedFields", out var fields) == true ? fields : default;
        var writes = managers.Items().Where(entry => entry.Field("fieldsV1").Field("f:spec").ValueKind == JsonValueKind.Object);
        var annotation = image.Metadata.Annotations?.GetValueOrDefault(LoadedImage.LoadedAtAnnotation);
        var times = writes.Select(entry => entry.Text("time")).Append(annotation).Select(ParseTime);
        return times.Append(image.Metadata.CreationTimestamp).Max();
    }

    /// <summary>Prints a line for each old image, and a summary.</summary>
    /// <exception cref="IOException">Not all workloads can be read. Nothing was removed.</exception>
    public async Task UnloadAsync(IReadOnlyList<LoadedImage> all, bool isDryRun, CancellationToken cancellationToken)
    {
        var below = all.Where(IsBelowPrefix).ToList();
        var old = below.FindAll(IsOld);
        var mentions = new ImageMentions(old);
        if (old.Count > 0 && await mentions.SearchAsync(client, cancellationToken) is [_, ..] unread)
        {
            throw new IOException(
                "nothing was unloaded, because these may use an image and cannot be listed in all namespaces: "
                + string.Join(", ", unread));
        }

        var outcome = isDryRun ? "would be unloaded" : "unloaded";
        var used = 0;
        var removed = 0;
        foreach (var image in old)
        {
            if (mentions.FindUser(image) is { } user)
            {
                used++;
                Console.WriteLine($"{image.Spec.Image}: kept for {user}");
            }
            else if (isDryRun || await LoadedImages.TryDeleteAsync(client, image, IsOld, cancellationToken))
            {
                removed++;
                Console.WriteLine($"{image.Spec.Image}: {outcome}");
            }
            else
            {
                Console.WriteLine($"{image.Spec.Image}: kept, because it has changed meanwhile");
            }
        }

        Console.WriteLine($"Images below {prefix}: {removed} {outcome}, {used} in use, {below.Count - removed - used} newer");
    }

    private static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;

    private bool IsBelowPrefix(LoadedImage image) =>
        ImageReference.ParseStored(image.Spec.Image) is { } name && RepositoryPrefix.AnyMatches([prefix], name.QualifiedRepository);

    private bool IsOld(LoadedImage image) => image.Spec.Upload is null && LastLoadOf(image) <= cutoff;
}
