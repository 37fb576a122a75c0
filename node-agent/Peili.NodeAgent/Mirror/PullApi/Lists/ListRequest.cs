using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi.Lists;

/// <summary>A request for a list: <c>/v2/&lt;name&gt;/tags/list</c> or <c>/v2/&lt;name&gt;/referrers/&lt;digest&gt;</c>.</summary>
/// <param name="Repository">The repository, and of referrers the subject's digest.</param>
/// <param name="IsTags">Whether tags are wanted, otherwise referrers.</param>
/// <remarks>Grammar: OCI distribution specification 1.1, "Content Discovery".</remarks>
internal sealed record ListRequest(ContentRequest Repository, bool IsTags)
{
    private const string Tags = "/tags/list";
    private const string Referrers = "/referrers/";

    /// <summary><c>host/repository</c>, as containerd names images, without a tag.</summary>
    public string QualifiedName => $"{Repository.Registry}/{Repository.Path.Repository}";

    /// <summary>Path and query of the same request to a peer.</summary>
    public string PathAndQuery =>
        $"/v2/{Repository.Path.Repository}{(IsTags ? Tags : $"{Referrers}{Repository.Digest}")}{(Repository.Registry is { } registry ? $"?ns={Uri.EscapeDataString(registry)}" : string.Empty)}";

    /// <summary>Reads a request path. False if it asks for no list.</summary>
    /// <param name="path">The path, percent-decoded, with its leading slash.</param>
    /// <param name="parsed">Repository and reference; null if they are malformed.</param>
    /// <param name="isTags">Whether tags are wanted.</param>
    /// <param name="error">What is malformed.</param>
    public static bool TryParse(string path, out RegistryPath? parsed, out bool isTags, out RegistryError? error)
    {
        isTags = path.EndsWith(Tags, StringComparison.Ordinal);
        (parsed, error) = (null, null);
        var end = isTags ? path.Length - Tags.Length : path.LastIndexOf('/') + 1 - Referrers.Length;
        if (end <= "/v2/".Length || (!isTags && string.CompareOrdinal(path, end, Referrers, 0, Referrers.Length) != 0))
        {
            return false;
        }

        // The grammar is that of blobs and manifests.
        var same = isTags ? $"{path[..end]}/manifests/any" : $"{path[..end]}/blobs/{path[(end + Referrers.Length)..]}";
        _ = RegistryPath.TryParse(same, out parsed, out error);
        return true;
    }
}
