using System.Collections.Concurrent;
using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>
/// Finds the objects whose spec names a loaded image anywhere. An operator may take the image of its next pod from any field or
/// environment variable, and no registry could restore an image that was removed by mistake.
/// </summary>
/// <param name="images">The images to look for.</param>
internal sealed class ImageMentions(IEnumerable<LoadedImage> images)
{
    private const int MaxReferenceLength = 1024;

    private readonly HashSet<ImageReference> _wanted = [.. images.SelectMany(ImageUsers.NamesOf)];
    private readonly ConcurrentDictionary<ImageReference, string> _users = new();

    /// <summary>Searches all workloads of the cluster. Returns the kinds that cannot be listed.</summary>
    public Task<IReadOnlyList<string>> SearchAsync(ApiClient client, CancellationToken cancellationToken) =>
        WorkloadReader.VisitAsync(client, Add, cancellationToken);

    /// <summary>Searches one object. A ControllerRevision has its template in <c>data</c>.</summary>
    public void Add(string kind, WorkloadObject item)
    {
        foreach (var name in Search(item.Field("spec"), "").Concat(Search(item.Field("data"), "")).Where(_wanted.Contains))
        {
            _users.TryAdd(name, $"{kind} {item.Key}");
        }
    }

    /// <summary>Returns an object that names the image; null if there is none.</summary>
    public string? FindUser(LoadedImage image) =>
        ImageUsers.NamesOf(image).Select(_users.GetValueOrDefault).OfType<string>().FirstOrDefault();

    private static IEnumerable<ImageReference> Search(JsonElement element, string field) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().SelectMany(child => Search(child.Value, child.Name)),
        JsonValueKind.Array => element.EnumerateArray().SelectMany(entry => Search(entry, field)),
        JsonValueKind.String when Parse(element.GetString()!, field) is { } name => [name],
        _ => [],
    };

    /// <summary>A bare word is a valid name too, so it counts only in a field for images. An argument may be <c>--image=NAME</c>.</summary>
    private static ImageReference? Parse(string text, string field)
    {
        var value = text[(text.LastIndexOf('=') + 1)..];
        var isImageField = field == "reference" || field.Contains("image", StringComparison.OrdinalIgnoreCase);
        var mayBeName = value.Length <= MaxReferenceLength && (isImageField || value.AsSpan().ContainsAny('/', ':'));
        return mayBeName ? ImageReference.ParseOrNull(value) : null;
    }
}
