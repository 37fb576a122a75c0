using System.Net;
using System.Text.RegularExpressions;
using Peili.Crds;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>The path of a request to the push API.</summary>
/// <param name="Repository">As the client has written it.</param>
/// <param name="Kind">manifests, blobs, blobs/uploads or tags.</param>
/// <param name="Reference">A tag, a digest or the name of an upload; empty if an upload is to begin.</param>
internal sealed partial record PushPath(string Repository, string Kind, string Reference)
{
    public const string Manifests = "manifests";
    public const string Blobs = "blobs";
    public const string Uploads = "blobs/uploads";
    public const string Tags = "tags";

    /// <summary>Returns null for any other path.</summary>
    public static PushPath? Parse(string path) => Syntax().Match(path) is { Success: true, Groups: var groups }
        ? new PushPath(groups["repository"].Value, groups["kind"].Value, groups["reference"].Value)
        : null;

    /// <summary>Returns the name that pods use. A repository that begins with a host keeps it, and any other gets the prefix.</summary>
    /// <param name="prefix">With a final slash.</param>
    /// <param name="port">The listener's. If the prefix names the listener, pods use the pushed name, so every path gets it.</param>
    /// <exception cref="PushException">The name is not valid.</exception>
    public ImageReference ToName(string prefix, int port)
    {
        var namesListener = prefix == $"127.0.0.1:{port}/" || prefix == $"localhost:{port}/";
        var hasHost = Repository.Split('/') is [var first, _, ..] && RegistryName.IsRecognized(first);
        var repository = hasHost && !namesListener ? Repository : prefix + Repository;
        var reference = Kind == Manifests ? Reference : "latest";
        var name = ImageReference.ParseOrNull(repository + (reference.Contains(':') ? '@' : ':') + reference);
        return name is not null && LoadedImageNames.IsValid(name.ToString())
            ? name
            : throw new PushException(HttpStatusCode.BadRequest, "NAME_INVALID", $"{repository} with {reference} is not a valid name");
    }

    [GeneratedRegex(
        @"^/v2/(?<repository>[a-z0-9][a-z0-9._/-]*?)/(?<kind>manifests|blobs/uploads|blobs|tags)(?:/(?<reference>[A-Za-z0-9_.:-]*))?\z",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Syntax();
}
