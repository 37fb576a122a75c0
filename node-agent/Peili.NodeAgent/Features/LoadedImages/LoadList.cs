using Peili.AgentApi;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>One parsed list of the operator.</summary>
internal sealed class LoadList
{
    /// <exception cref="ArgumentException">An entry is malformed.</exception>
    public LoadList(LoadRequest request)
    {
        Request = request;
        Images = [.. request.Images.Select(LoadedImage.Parse)];
    }

    public LoadRequest Request { get; }

    public IReadOnlyList<LoadedImage> Images { get; }

    /// <summary>One image for each digest of which this node keeps a copy: of its names, the one with the most manifests.</summary>
    public IEnumerable<LoadedImage> Kept =>
        Images.Where(image => image.Entry.Keep).GroupBy(image => image.Digest, (_, names) => names.MaxBy(name => name.Manifests.Count)!);

    /// <summary>The images that may be pinned here.</summary>
    public IEnumerable<LoadedImage> Stored => Images.Where(image => image.Entry.Keep || image.Entry.TokenDigest.Length > 0);

    /// <summary>
    /// Returns the kept images that a download token opens; none for an unknown token. It opens its whole repository, because a load
    /// may move the content of a tag to a former image while a client reads it.
    /// </summary>
    public IReadOnlyList<LoadedImage> ListReadable(string tokenDigest)
    {
        var kept = Images.Where(image => image.Entry.Keep);
        var repository = kept.FirstOrDefault(image => image.Entry.DownloadTokenDigest == tokenDigest)?.Reference.QualifiedRepository;
        return [.. kept.Where(image => image.Reference.QualifiedRepository == repository)];
    }

    /// <summary>Returns an entry for each of containerd's names that the list decides about.</summary>
    public IEnumerable<LoadEntry> ListRecords() => Images.Where(image => image.Entry.Resolves).SelectMany(image => image.ListRecords());
}
