using System.Collections.Concurrent;
using System.Diagnostics;
using Peili.Crds;
using Peili.Kubectl.Api;
using Peili.Kubectl.Archives;
using Peili.Kubectl.Loading;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Push;

/// <summary>
/// Hands pushed images to the uploader. A load does not end with its request: a client that times out and repeats its request joins it.
/// </summary>
internal sealed class PushLoader : IPushTarget, IAsyncDisposable
{
    /// <summary>A client asks for all blobs of an image within moments.</summary>
    private static readonly TimeSpan s_listLife = TimeSpan.FromSeconds(2);

    private readonly Installation _installation;
    private readonly LoadOptions _options;
    private readonly PushBuffer _buffer;
    private readonly Action<string> _writeLine;
    private readonly CancellationToken _stopping;
    private readonly AgentLinks _links;
    private readonly ImageUploader _uploader;
    private readonly SemaphoreSlim _slots = new(ImageUploader.MaxConcurrentUploads);

    /// <summary>Two additions of prefixes at once would conflict.</summary>
    private readonly SemaphoreSlim _admissionTurn = new(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(ImageReference Name, Digest Digest), Task> _running = [];
    private readonly ConcurrentDictionary<string, bool> _checkedRepositories = new(StringComparer.Ordinal);

    /// <summary>The loaded name of what was pushed, under that name and by its digest.</summary>
    private readonly ConcurrentDictionary<ImageReference, (ImageReference Name, Digest Digest)> _pushed = new();

    /// <summary>The names by digest that pushes have created. Each may turn out to be one platform of an index.</summary>
    private readonly ConcurrentDictionary<ImageReference, LoadedImage> _created = new();

    private Task<LoadedBlobs>? _list;
    private long _listedAt;

    public PushLoader(
        Installation installation, LoadOptions options, PushBuffer buffer, Action<string> writeLine, CancellationToken stopping)
    {
        _installation = installation;
        _options = options;
        _buffer = buffer;
        _writeLine = writeLine;
        _stopping = stopping;
        _links = new AgentLinks(installation);
        _uploader = new ImageUploader(installation, _links, options, writeLine);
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

    public async Task<long?> FindBlobAsync(Digest digest) => (await ListAsync(s_listLife)).SizeOf(digest);

    public async Task<byte[]?> FindManifestAsync(ImageReference name)
    {
        if (!_pushed.TryGetValue(name, out var pushed))
        {
            return null;
        }

        // A client that finds its manifest pushes nothing, so an outdated answer would lose the push.
        var loaded = await ListAsync(TimeSpan.Zero);
        return loaded.Find(pushed.Name) is { Spec.Content: { } content } image
            && content.Digest == pushed.Digest.ToString() && LoadedImages.IsReady(image)
            ? await loaded.ReadAsync(image, LoadedImages.TargetOf(content), _stopping)
            : null;
    }

    public Task LoadAsync(ImageReference name, Descriptor target)
    {
        var key = (name, target.Digest);
        lock (_lock)
        {
            if (!_running.TryGetValue(key, out var load))
            {
                load = Task.Run(RunAsync, CancellationToken.None);
                _running[key] = load;
            }

            return load;
        }

        async Task RunAsync()
        {
            try
            {
                await LoadInSlotAsync(name, target);
            }
            finally
            {
                lock (_lock)
                {
                    _running.Remove(key);
                }
            }
        }
    }

    /// <summary>Waits until the running loads have withdrawn their uploads. Their requests report their errors.</summary>
    public async ValueTask DisposeAsync()
    {
        Task running;
        lock (_lock)
        {
            running = Task.WhenAll(_running.Values);
        }

        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _links.DisposeAsync();
        _uploader.Dispose();
        _slots.Dispose();
        _admissionTurn.Dispose();
    }

    private static void RefuseIfReserved(ImageReference name)
    {
        if (LoadedImageNames.IsReserved(name))
        {
            throw new LoadException($"{name.QualifiedRepository}: {ImageSelection.ReservedReason}");
        }
    }

    private async Task<LoadLimits> ReadLimitsAsync() => new(_options, await _installation.ReadMirrorsAsync(_stopping));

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

        async Task<LoadedBlobs> ReadAsync() => new(_links, await LoadedImages.ListAsync(_installation, _stopping));
    }

    private async Task LoadInSlotAsync(ImageReference name, Descriptor target)
    {
        RefuseIfReserved(name);
        using var files = new PushedFiles(_buffer);
        files.TryAcquire(target.Digest);
        await _slots.WaitAsync(_stopping);
        try
        {
            var loaded = await ListAsync(TimeSpan.Zero);
            var image = await new PushedImageReader(files, loaded).ReadAsync(name, target, _stopping);
            if (await TryLoadAsync(name, image, loaded))
            {
                ForgetList();
                files.RemoveFromBuffer();
            }
            else
            {
                _writeLine($"{name}: not loaded, because no node can run it. An index may still list it");
            }
        }
        finally
        {
            _slots.Release();
        }
    }

    /// <summary>
    /// Clients push the parts of an index by digest, before the index. Such a part may be an attestation or of a foreign platform, and
    /// must not fail the push. Returns false for it.
    /// </summary>
    private async Task<bool> TryLoadAsync(ImageReference name, ArchiveImage? image, LoadedBlobs loaded)
    {
        var mayBePart = name.Digest is not null;
        if (mayBePart && image?.NodePlatforms.Any() != true)
        {
            return false;
        }

        try
        {
            var runnable = ImageSelection.KeepNodePlatforms(image ?? throw new LoadException($"{name}: {ArchiveContents.NoImage}"));
            await UploadAsync(runnable, loaded);
            return true;
        }
        catch (LoadException refusal) when (mayBePart && refusal.IsForeignPlatform)
        {
            return false;
        }
    }

    private async Task UploadAsync(ArchiveImage image, LoadedBlobs loaded)
    {
        var name = image.Name!;
        await _admissionTurn.WaitAsync(_stopping);
        try
        {
            await (await ReadLimitsAsync()).AdmitAsync(_installation, [image], loaded.Images, _writeLine, _stopping);
        }
        finally
        {
            _admissionTurn.Release();
        }

        var uploaded = await _uploader.UploadAsync(image, loaded, Progress.None, _stopping);
        await _uploader.WaitForCopiesAsync(uploaded, Stopwatch.GetTimestamp(), _stopping);
        _pushed[name] = (name, image.Target.Digest);
        _pushed[name.WithDigest(image.Target.Digest)] = (name, image.Target.Digest);
        if (name.Digest is not null && loaded.Find(name) is null)
        {
            _created[name] = uploaded;
        }

        // The index now keeps its parts, and pods find them by their digests through it.
        foreach (var part in image.Blobs.Where(blob => blob.Digest != image.Target.Digest))
        {
            if (_created.TryRemove(name.WithDigest(part.Digest), out var created))
            {
                await _installation.Client.DeleteAsync(CrdKinds.LoadedImage, created.Key, _stopping);
                _writeLine($"{created.Spec.Image}: is now a part of {name}");
            }
        }
    }

    private void ForgetList()
    {
        lock (_lock)
        {
            _list = null;
        }
    }
}
