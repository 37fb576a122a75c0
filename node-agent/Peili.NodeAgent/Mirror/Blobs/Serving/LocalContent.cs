using Peili.Containerd;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>What this node's containerd holds in the configured namespace.</summary>
internal sealed class LocalContent(
    ImageStoreWatcher watcher, BlobSessions sessions, RegistryPolicy policy, OwnCopies copies, DamagedBlobs damaged, FailureTable failures)
    : ILocalContent
{
    /// <summary>Opens what <paramref name="request"/> names; null when it is not here, damaged, or not to be mirrored.</summary>
    public ValueTask<LocalBlob?> OpenAsync(ContentRequest request, CancellationToken cancellationToken) =>
        OpenAsync(request, image: null, cancellationToken);

    /// <summary>The same, by what containerd has just said of the <paramref name="image"/>, if it was asked.</summary>
    public async ValueTask<LocalBlob?> OpenAsync(ContentRequest request, ImageState? image, CancellationToken cancellationToken)
    {
        var snapshot = image?.Snapshot ?? watcher.Current;
        if (watcher.ContentStore is not { } store || Resolve(request, snapshot) is not { } digest)
        {
            return null;
        }

        if (TryRead(digest, () => store.TryOpenBlob(digest)) is not { } file)
        {
            if (snapshot?.Contains(digest) == true)
            {
                damaged.Suspect(digest);
            }

            return null;
        }

        if (snapshot is not null && snapshot.TryGetSize(digest, out var size) && size != file.Length)
        {
            damaged.Report(digest, File.GetLastWriteTimeUtc(file.Handle));
        }

        // The store is shared by containerd's namespaces: a file there need not be ours.
        // containerd moves a committed ingest there before its database has the blob.
        var isOurs = snapshot?.Contains(digest) == true
            || sessions.FindRecent(digest)?.Ingest.WasMovedTo(file) == true
            || await watcher.ContainsAsync(digest, cancellationToken);
        var contentType = isOurs && !copies.IsDamaged(digest, file) && policy.Check(request, digest, NamesOf(digest, snapshot)) is null
            ? TryRead(digest, () => ContentTypeOf(request, file))
            : null;
        if (contentType is null)
        {
            file.Dispose();
            return null;
        }

        return new LocalBlob(digest, contentType, file);
    }

    /// <summary>Returns true if an image of the request's registry and repository has a digest as its part.</summary>
    /// <remarks>containerd's labels of a blob do not count: they omit the registry's port.</remarks>
    public async Task<bool> HasNameAsync(ContentRequest request, Digest digest, CancellationToken cancellationToken)
    {
        var image = request.Image;
        return watcher.Current?.ImagesOf(digest).Any(IsOfRepository) == true
            || await watcher.HasImageAsync($"{request.QualifiedRepository}@{digest}", digest, cancellationToken);

        bool IsOfRepository(string name) => image is not null && ImageReference.ParseStored(name)?.HasSameRepository(image) == true;
    }

    /// <summary>A blob that has just come is in no list yet.</summary>
    private IReadOnlyCollection<string> NamesOf(Digest digest, ImageStoreSnapshot? snapshot) =>
        snapshot?.NamesOf(digest) is { Length: > 0 } names ? names : sessions.NamesOf(digest);

    private static Digest? Resolve(ContentRequest request, ImageStoreSnapshot? snapshot) =>
        request.Digest ?? (snapshot is not null && snapshot.TryResolve(request.QualifiedName, out var digest) ? digest : null);

    private T? TryRead<T>(Digest digest, Func<T?> read) where T : class
    {
        try
        {
            return read();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            failures.RecordOnce(DamagedBlobs.JobName, digest.ToString(), exception);
            return null;
        }
    }

    private static string? ContentTypeOf(ContentRequest request, BlobFile file)
    {
        if (request.Path.Kind == ContentKind.Blob)
        {
            return ContentTypes.Blob;
        }

        if (file.Length > TransferLimits.MaxBuffered)
        {
            return null;
        }

        var bytes = new byte[file.Length];
        var read = RandomAccess.Read(file.Handle, bytes, 0);
        return ContentTypes.Of(request.Path.Kind, bytes.AsSpan(0, read));
    }
}
