using Peili.AgentApi;
using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Everything that follows from the valid spec of one LoadedImage alone. Plans share it until that spec changes.</summary>
internal sealed class ParsedImage
{
    private readonly string _downloadTokenDigest;

    /// <param name="spec">A spec whose name and content are valid.</param>
    /// <param name="hasValidUpload">False to ignore its upload.</param>
    /// <param name="downloadToken">The object's token, which never changes.</param>
    public ParsedImage(LoadedImageSpec spec, bool hasValidUpload, string downloadToken)
    {
        _downloadTokenDigest = DownloadTokens.DigestOf(downloadToken);
        Reference = LoadedImageNames.Parse(spec.Image);
        Repository = Reference.QualifiedRepository;
        RepositoryInPod = (ImageReference.ParseOrNull(spec.Image) ?? Reference).QualifiedRepository;
        IsReserved = LoadedImageNames.IsReserved(Reference);
        if (spec.Content is { } content)
        {
            Content = new ParsedContent(content);
            NameEntry = EntryOf(content, resolves: true, keep: false);
            CopyEntry = EntryOf(content, resolves: false, keep: true);
            NameAndCopyEntry = EntryOf(content, resolves: true, keep: true);
        }

        if (spec.Upload is { } upload && hasValidUpload)
        {
            Upload = new ParsedContent(upload.Content);
            UploadEntry = EntryOf(upload.Content, resolves: false, keep: false, upload.TokenDigest);
        }
    }

    public ImageReference Reference { get; }

    /// <summary>Registry and repository.</summary>
    public string Repository { get; }

    /// <summary>A pod may mean another repository by the same text, such as one below docker.io/library.</summary>
    public string RepositoryInPod { get; }

    /// <summary>True if no cluster allows the name.</summary>
    public bool IsReserved { get; }

    public ParsedContent? Content { get; }

    public ParsedContent? Upload { get; }

    /// <summary>For a node that resolves the name. Like the next two, it is null without content.</summary>
    public ListEntry? NameEntry { get; }

    /// <summary>For a node that keeps a copy.</summary>
    public ListEntry? CopyEntry { get; }

    /// <summary>For a node that does both.</summary>
    public ListEntry? NameAndCopyEntry { get; }

    /// <summary>For the node that accepts the upload; null without one.</summary>
    public ListEntry? UploadEntry { get; }

    public bool IsAllowedBy(LoadedImagesSpec limits) => AllowedPrefixes.Of(limits).Allow(Repository);

    private ListEntry EntryOf(LoadedContent content, bool resolves, bool keep, string tokenDigest = "") => new(new LoadEntry
    {
        Name = Reference.Digest is { } digest ? $"{Repository}:peili-{digest.Hex}" : Reference.ToString(),
        ByDigest = Reference.Digest is not null,
        Digest = content.Digest,
        MediaType = content.MediaType,
        TargetSize = content.TargetSize,
        Manifests = { content.Manifests },
        Size = content.Size,
        Resolves = resolves,
        Keep = keep,
        TokenDigest = tokenDigest,
        DownloadTokenDigest = keep ? _downloadTokenDigest : "",
    });
}
