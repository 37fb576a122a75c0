using System.Collections.Concurrent;
using System.Diagnostics;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages.Room;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>Decides what becomes of a pushed manifest, and hands images to the uploader.</summary>
internal sealed class PushLoader : IPushTarget, IAsyncDisposable
{
    private readonly Installation _installation;
    private readonly LoadOptions _options;
    private readonly PushBuffer _buffer;
    private readonly Action<string> _writeLine;
    private readonly CancellationToken _stopping;
    private readonly AgentLinks _links;
    private readonly ImageUploader _uploader;
    private readonly PushCatalog _catalog;
    private readonly RunningLoads _running;
    private readonly LoadRoom _room;
    private readonly SemaphoreSlim _slots = new(ImageUploader.MaxConcurrentUploads);

    private readonly ConcurrentDictionary<string, bool> _checkedRepositories = new(StringComparer.Ordinal);

    /// <summary>The names by digest that pushes have created. Each may turn out to be a part of an index, or to get a tag.</summary>
    private readonly ConcurrentDictionary<ImageReference, LoadedImage> _created = new();

    public PushLoader(
        Installation installation, LoadOptions options, PushBuffer buffer, Action<string> writeLine, CancellationToken stopping)
    {
        _installation = installation;
        _options = options;
        _buffer = buffer;
        _writeLine = writeLine;
        _stopping = stopping;
        _links = new AgentLinks(installation);
        _room = new LoadRoom(installation, _links, options, writeLine);
        _uploader = new ImageUploader(installation, _links, _room, options, writeLine);
        _catalog = new PushCatalog(installation, _links, buffer, options, stopping);
        _running = new RunningLoads(writeLine, stopping);
    }

    public async Task CheckRepositoryAsync(ImageReference name)
    {
        RefuseIfReserved(name);
        if (!_checkedRepositories.ContainsKey(name.QualifiedRepository))
        {
            (await ReadLimitsAsync()).CheckNames([name]);
            _checkedRepositories[name.QualifiedRepository] = true;
        }
    }

    public Task<long?> FindBlobAsync(Digest digest) => _catalog.FindBlobAsync(digest);

    public Task<byte[]?> FindDocumentAsync(Digest digest) => _catalog.FindDocumentAsync(digest);

    public async Task<byte[]?> FindManifestAsync(ImageReference name, bool mayReplacePush)
    {
        // An earlier push that waits for its turn is not in the cluster yet. Only a real push ends it, so that the later one wins.
        if (mayReplacePush && _running.Contains(name))
        {
            return null;
        }

        return await _catalog.FindManifestAsync(name, mayReplacePush);
    }

    public Task<IReadOnlyList<string>> ListTagsAsync(ImageReference name) => _catalog.ListTagsAsync(name);

    public Task LoadAsync(ImageReference name, Descriptor target, CancellationToken clientGone) =>
        _running.RunAsync(name, target.Digest, token => LoadInSlotAsync(name, target, token), clientGone);

    public async ValueTask DisposeAsync()
    {
        await _running.DisposeAsync();
        await _links.DisposeAsync();
        _uploader.Dispose();
        _slots.Dispose();
        _room.Dispose();
    }

    private static void RefuseIfReserved(ImageReference name)
    {
        if (LoadedImageNames.IsReserved(name))
        {
            throw new LoadException($"{name.QualifiedRepository}: {ImageSelection.ReservedReason}");
        }
    }

    private async Task<LoadLimits> ReadLimitsAsync() => new(_options, await _installation.ReadMirrorsAsync(_stopping));

    private async Task LoadInSlotAsync(ImageReference name, Descriptor target, CancellationToken cancellationToken)
    {
        RefuseIfReserved(name);
        using var files = new PushedFiles(_buffer);
        var json = files.TryReadSmall(target.Digest);
        var manifest = ManifestDocument.Parse(json);
        if (Artifacts.IsChart(manifest))
        {
            throw new LoadException($"{name} is a Helm chart, and nodes store only container images. Install the chart from its file");
        }

        await _slots.WaitAsync(cancellationToken);
        try
        {
            var loaded = await _catalog.ListAsync();
            var isAttachment = Artifacts.IsAttachment(name, manifest, json);
            var image = await ReadImageAsync(loaded, isAttachment);
            if (image is not null && await TryLoadAsync(image, loaded, cancellationToken))
            {
                _catalog.ForgetList();
                files.Complete(ImageSelection.KeepNodePlatforms(image).Blobs);
                return;
            }

            // Clients push the parts of an index by digest, before the index. Those may be anything.
            if (image is null && name.Digest is null && (!isAttachment || loaded.Find(name) is not null))
            {
                throw new LoadException($"{name}: {ArchiveContents.NoImage}, and nodes store nothing else");
            }

            _catalog.AddUnstored(name, target.Digest);
            if (image is null && isAttachment)
            {
                files.Complete(stored: []);
                _writeLine($"{name}: accepted, but not stored: nodes need no signatures, SBOMs or attestations");
            }
            else
            {
                // Its blobs stay in the buffer. containerd may fetch such an entry of an index, as it does an EROFS image.
                _writeLine($"{name}: accepted, but not stored, because no node can run it. An index may still list it");
            }
        }
        finally
        {
            _slots.Release();
        }

        // An index of attachments lists manifests that were not stored.
        async Task<ArchiveImage?> ReadImageAsync(LoadedBlobs loaded, bool isAttachment) =>
            isAttachment && manifest.IsIndex ? null : await new PushedImageReader(files, loaded).ReadAsync(name, target, cancellationToken);
    }

    /// <summary>Returns false for an image of a foreign platform that may become a part of an index, and must not fail the push.</summary>
    private async Task<bool> TryLoadAsync(ArchiveImage image, LoadedBlobs loaded, CancellationToken cancellationToken)
    {
        var name = image.Name!;
        var mayBePart = name.Digest is not null || (Artifacts.IsNamedForItsPlatform(image) && loaded.Find(name) is null);
        if (mayBePart && !image.NodePlatforms.Any())
        {
            return false;
        }

        // Pods find this digest through another name already.
        if (name.Digest is not null && PushCatalog.FindProvider(loaded, name) is { } provider && !FormerDigests.IsFormer(provider)
            && await _catalog.TryCountAsLoadAsync(provider))
        {
            return true;
        }

        try
        {
            var runnable = ImageSelection.RequireEntries(ImageSelection.KeepNodePlatforms(image), loaded.Images);
            var existing = await _room.AdmitAsync([runnable], cancellationToken);
            await UploadAsync(runnable, new LoadedBlobs(_links, existing), cancellationToken);
            return true;
        }
        catch (LoadException refusal) when (mayBePart && refusal.IsForeignPlatform)
        {
            return false;
        }
    }

    private async Task UploadAsync(ArchiveImage image, LoadedBlobs loaded, CancellationToken cancellationToken)
    {
        var name = image.Name!;
        var isNewDigest = name.Digest is not null && loaded.Find(name)?.Spec.Content is null;
        var uploaded = await _uploader.UploadAsync(image, loaded, Progress.None, cancellationToken);
        try
        {
            await _room.RecheckAsync([image], cancellationToken);
            await _uploader.WaitForCopiesAsync(uploaded, Stopwatch.GetTimestamp(), cancellationToken);
        }
        catch (OperationCanceledException) when (isNewDigest && !_stopping.IsCancellationRequested)
        {
            // The client has left. A repeated push may have taken over the name since.
            await LoadedImages.TryDeleteAsync(
                _installation.Client, uploaded, current => current.Metadata.Generation == uploaded.Metadata.Generation, _stopping);
            throw;
        }

        if (isNewDigest)
        {
            _created[name] = uploaded;
        }

        // The index or the tag now keeps these digests, and pods find them through it.
        foreach (var part in image.Blobs.Select(blob => name.WithDigest(blob.Digest)).Where(part => part != name))
        {
            if (_created.TryRemove(part, out var created))
            {
                await _installation.Client.DeleteAsync(CrdKinds.LoadedImage, created.Key, _stopping);
                _writeLine($"{created.Spec.Image}: is now a part of {name}");
            }
        }
    }
}
