using System.Diagnostics;
using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages.Room;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Uploads many images side by side, and waits for their copies. It goes on past an image that fails.</summary>
internal sealed class BundleUpload(ImageUploader uploader, LoadRoom room, LoadedBlobs loaded, LoadReport report, Progress progress)
    : IDisposable
{
    private readonly SemaphoreSlim _slots = new(ImageUploader.MaxConcurrentUploads);
    private int _done;
    private int _total;

    /// <summary>Set after a failure that every further image would have too.</summary>
    private volatile bool _hasGivenUp;

    public async Task RunAsync(IReadOnlyList<ArchiveImage> images, CancellationToken cancellationToken)
    {
        var uploaded = await UploadAllAsync(images, cancellationToken);
        if (uploaded.Count > 0 && !_hasGivenUp)
        {
            var names = uploaded.Select(image => image.Spec.Image).ToHashSet(StringComparer.Ordinal);
            await room.RecheckAsync([.. images.Where(image => names.Contains(image.Name!.ToString()))], cancellationToken);
        }

        BeginPhase(uploaded is [var only] ? $"waiting for the copies of {only.Spec.Image}" : "images have their copies", uploaded.Count);
        var start = Stopwatch.GetTimestamp();
        await Task.WhenAll(uploaded.Select(image => RunStepAsync(image.Spec.Image, () => WaitAsync(image), cancellationToken)));

        async Task<LoadedImage> WaitAsync(LoadedImage image)
        {
            await uploader.WaitForCopiesAsync(image, start, cancellationToken);
            report.AddLoaded();
            return image;
        }
    }

    public void Dispose() => _slots.Dispose();

    private async Task<List<LoadedImage>> UploadAllAsync(IReadOnlyList<ArchiveImage> images, CancellationToken cancellationToken)
    {
        BeginPhase("images uploaded", images.Count);

        // The steps of several images would take turns on the one line.
        var details = images.Count == 1 ? progress : Progress.None;
        var firstUploads = new Dictionary<Digest, Task>();
        var uploads = new List<Task<LoadedImage?>>();
        foreach (var image in images)
        {
            // An image waits for those that bring its shared blobs, so that each blob is sent once.
            var earlier = image.Blobs.Select(blob => firstUploads.GetValueOrDefault(blob.Digest)).OfType<Task>().ToList();
            var upload = UploadAsync(image, earlier);
            uploads.Add(upload);
            foreach (var blob in image.Blobs)
            {
                firstUploads.TryAdd(blob.Digest, upload);
            }
        }

        return [.. (await Task.WhenAll(uploads)).OfType<LoadedImage>()];

        async Task<LoadedImage?> UploadAsync(ArchiveImage image, List<Task> earlier)
        {
            await Task.WhenAll(earlier);
            var name = image.Name!.ToString();
            return await RunStepAsync(name, () => uploader.UploadAsync(image, loaded, details, cancellationToken), cancellationToken);
        }
    }

    private void BeginPhase(string text, int total)
    {
        progress.Say(text);
        _done = 0;
        _total = total;
    }

    /// <summary>Returns null, and reports why, if the step fails.</summary>
    private async Task<LoadedImage?> RunStepAsync(string name, Func<Task<LoadedImage>> step, CancellationToken cancellationToken)
    {
        await _slots.WaitAsync(cancellationToken);
        try
        {
            if (!_hasGivenUp)
            {
                return await step();
            }

            report.AddUnfinished();
        }
        catch (Exception failure) when (LoadReport.IsExpected(failure))
        {
            cancellationToken.ThrowIfCancellationRequested();
            Record(name, failure);
        }
        finally
        {
            _slots.Release();
            if (_total > 1)
            {
                progress.Count(Interlocked.Increment(ref _done), _total);
            }
        }

        return null;
    }

    private void Record(string name, Exception failure)
    {
        if (failure is LinkLostException or LoadException { IsOperatorSilent: true })
        {
            _hasGivenUp = true;
        }

        // Only the operator knows the sandbox image of the nodes.
        if (failure is LoadException { Reason: "NameReserved" })
        {
            report.Skip(name, ImageSelection.ReservedReason);
        }
        else if (failure is LoadException)
        {
            report.Refuse(failure.Message);
        }
        else
        {
            report.Fail(LoadReport.Describe(name, failure));
        }
    }
}
