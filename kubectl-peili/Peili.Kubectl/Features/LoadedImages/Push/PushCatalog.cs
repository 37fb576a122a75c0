using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Oci;
using System.Collections.Concurrent;
using System.Diagnostics;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>What clients can read back: the loaded images of any run, and what this run has accepted without storing it.</summary>
internal sealed class PushCatalog(
    Installation installation, AgentLinks links, PushBuffer buffer, LoadOptions options, CancellationToken stopping)
{
    /// <summary>A client asks for all blobs of an image within moments.</summary>
    private static readonly TimeSpan s_listLife = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<ImageReference, Digest> _unstored = new();
    private Task<LoadedBlobs>? _list;
    private long _listedAt;

    /// <summary>Returns the image by which pods can pull a name. A digest may be that of a tag, or of a part of an index.</summary>
    public static LoadedImage? FindProvider(LoadedBlobs loaded, ImageReference name) =>
        loaded.Images.Where(image => image is { Spec.Content: not null, Status.Nodes.Count: > 0 })
            .Where(image => image.Spec.Image.StartsWith(name.QualifiedRepository, StringComparison.Ordinal))
            .Where(image => ImageUsers.NamesOf(image).Contains(name))
            .MinBy(FormerDigests.IsFormer);

    public Task<LoadedBlobs> ListAsync() => ListAsync(TimeSpan.Zero);

    /// <summary>Makes the next answer show a load that has just ended.</summary>
    public void ForgetList()
    {
        lock (_lock)
        {
            _list = null;
        }
    }

    public void AddUnstored(ImageReference name, Digest digest)
    {
        // Names are only useful while the buffer has their manifests.
        if (_unstored.Count > 4 * PushBuffer.MaxBlobs)
        {
            _unstored.Clear();
        }

        _unstored[name] = digest;
        _unstored[name.WithDigest(digest)] = digest;
    }

    public async Task<long?> FindBlobAsync(Digest digest) => (await ListAsync(s_listLife)).SizeOf(digest);

    /// <inheritdoc cref="IPushTarget.FindDocumentAsync"/>
    public async Task<byte[]?> FindDocumentAsync(Digest digest)
    {
        using var files = new PushedFiles(buffer);
        var bytes = files.TryReadSmall(digest);
        if (bytes is null && await ListAsync(s_listLife) is var loaded && loaded.SizeOf(digest) is <= Manifest.MaxLength and { } size)
        {
            bytes = await loaded.ReadAsync(new Descriptor("", digest, size), stopping);
        }

        return bytes.AsSpan().TrimStart(" \t\r\n"u8) is [(byte)'{', ..] ? bytes : null;
    }

    /// <inheritdoc cref="IPushTarget.FindManifestAsync"/>
    public async Task<byte[]?> FindManifestAsync(ImageReference name, bool mayReplacePush)
    {
        // A client that finds its manifest pushes nothing, so an outdated answer would lose the push.
        var loaded = await ListAsync();
        if (FindProvider(loaded, name) is not { Spec.Content: { } content } image)
        {
            return _unstored.TryGetValue(name, out var digest) ? await FindDocumentAsync(digest) : null;
        }

        if (mayReplacePush && !await TryCountAsLoadAsync(image))
        {
            return null;
        }

        var target = LoadedImages.TargetOf(content);
        return name.Digest is { } part && part != target.Digest
            ? await FindDocumentAsync(part)
            : await loaded.ReadAsync(image, target, stopping);
    }

    /// <inheritdoc cref="IPushTarget.ListTagsAsync"/>
    public async Task<IReadOnlyList<string>> ListTagsAsync(ImageReference name)
    {
        var stored = (await ListAsync()).Images.Where(image => image.Spec.Content is not null)
            .Select(image => ImageReference.ParseStored(image.Spec.Image)).OfType<ImageReference>();
        var tags = stored.Concat(_unstored.Keys).Where(other => other.QualifiedRepository == name.QualifiedRepository)
            .Select(other => other.Tag).OfType<string>();
        return [.. tags.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
    }

    /// <summary>Stamps an image for <c>unload --older-than</c>. Returns false if a push would change more than that.</summary>
    public async Task<bool> TryCountAsLoadAsync(LoadedImage image)
    {
        if (image.Spec.Upload is not null || !LoadedImages.IsReady(image) || (options.Copies ?? image.Spec.Copies) != image.Spec.Copies)
        {
            return false;
        }

        var stamped = await LoadedImages.StampAsync(installation.Client, image, stopping);
        return stamped?.Metadata.Generation == image.Metadata.Generation;
    }

    private Task<LoadedBlobs> ListAsync(TimeSpan maxAge)
    {
        lock (_lock)
        {
            if (_list is null or { IsFaulted: true } || Stopwatch.GetElapsedTime(_listedAt) >= maxAge)
            {
                _listedAt = Stopwatch.GetTimestamp();
                _list = ReadAsync();
            }

            return _list;
        }

        async Task<LoadedBlobs> ReadAsync() => new(links, await LoadedImages.ListAsync(installation, stopping));
    }
}
