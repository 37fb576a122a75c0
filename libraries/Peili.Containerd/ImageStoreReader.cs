namespace Peili.Containerd;

/// <summary>
/// Makes snapshots of containerd's image store: whole ones from lists, and from one snapshot the next by asking for what changed.
/// Not for use by several threads.
/// </summary>
internal sealed class ImageStoreReader(ContainerdClient client, ManifestGraph manifests, TimeProvider timeProvider)
{
    // So many answers are made known before more are asked for.
    private const int MaxQuestions = 128;

    // A list of 100,000 blobs takes seconds: between two there is at least a second, and four times what the last one took.
    private const int PauseToList = 4;
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromSeconds(1);

    private readonly BlobQuestions _questions = new(timeProvider);
    private bool _listWanted;
    private long _listed;
    private TimeSpan _pause;

    /// <summary>How many times the content was listed.</summary>
    public long Lists { get; private set; }

    /// <summary>Until there is something to do though nothing is reported; null when there is nothing.</summary>
    public TimeSpan? NextDue => _listWanted && !(_questions.NextDue < UntilList) ? UntilList : _questions.NextDue;

    private TimeSpan UntilList => TimeSpan.FromTicks(Math.Max(0, (_pause - timeProvider.GetElapsedTime(_listed)).Ticks));

    /// <summary>Lists everything.</summary>
    public async Task<(ImageStoreSnapshot Snapshot, ContentChanges Changes)> ListAsync(
        ContentStore? store, CancellationToken cancellationToken)
    {
        var start = timeProvider.GetTimestamp();
        _listWanted = false;
        Lists++;
        var builder = new ImageStoreSnapshotBuilder();
        builder.SetImages(await client.ListImagesAsync(cancellationToken));
        await foreach (var content in client.ListRawContentAsync(cancellationToken))
        {
            builder.Add(content.Span);
        }

        var snapshot = builder.Build(manifests, store);
        _questions.ForgetAll(snapshot);
        _listed = timeProvider.GetTimestamp();
        var pause = PauseToList * timeProvider.GetElapsedTime(start);
        _pause = pause > s_shortestPause ? pause : s_shortestPause;
        return (snapshot, builder.Changes);
    }

    /// <summary>Looks at what changed, and at what is due for another look.</summary>
    public async Task<(ImageStoreSnapshot Snapshot, ContentChanges Changes)> RefreshAsync(
        ImageStoreSnapshot current, StoreChanges.Batch changes, ContentStore? store, CancellationToken cancellationToken)
    {
        _listWanted |= changes.Everything;
        var builder = new ImageStoreSnapshotBuilder(current);
        foreach (var (digest, gone) in changes.Blobs)
        {
            if (gone)
            {
                builder.Remove(digest);
                _questions.Forget(digest);
            }
            else
            {
                _listWanted |= !_questions.TryAsk(digest);
            }
        }

        if (_listWanted && UntilList == TimeSpan.Zero)
        {
            return await ListAsync(store, cancellationToken);
        }

        var targets = await ReadImagesAsync(changes.Images, current, builder, cancellationToken);
        AskForBlobsOf(targets, store);

        foreach (var question in _questions.TakeDue(MaxQuestions))
        {
            await AskAsync(question, builder, store, cancellationToken);
        }

        return (builder.Build(manifests, store), builder.Changes);
    }

    /// <summary>Reads the images that changed, one by one unless they are many. Returns their new targets.</summary>
    private async Task<List<Digest>> ReadImagesAsync(
        HashSet<string> names, ImageStoreSnapshot current, ImageStoreSnapshotBuilder builder, CancellationToken cancellationToken)
    {
        bool IsNew(string name, Digest target) => !current.TryResolve(name, out var known) || known != target;
        if (names.Count > StoreChanges.MaxImages)
        {
            var images = await client.ListImagesAsync(cancellationToken);
            builder.SetImages(images);
            return [.. images.Where(image => IsNew(image.Name, image.Target.Digest)).Select(image => image.Target.Digest)];
        }

        var targets = new List<Digest>();
        foreach (var name in names)
        {
            var target = await client.GetImageTargetAsync(name, cancellationToken);
            builder.SetImage(name, target);
            if (target is { } digest && IsNew(name, digest))
            {
                targets.Add(digest);
            }
        }

        return targets;
    }

    /// <summary>
    /// A new image's blobs may have been labelled since they were committed, or adopted from another namespace, which nothing tells of.
    /// </summary>
    private void AskForBlobsOf(List<Digest> targets, ContentStore? store)
    {
        var reached = new HashSet<Digest>();
        foreach (var target in targets)
        {
            manifests.Collect(target, store, reached);
        }

        foreach (var digest in reached.Where(digest => store?.HasBlob(digest) == true))
        {
            _listWanted |= !_questions.TryAsk(digest);
        }
    }

    private async Task AskAsync(
        BlobQuestions.Question question, ImageStoreSnapshotBuilder builder, ContentStore? store, CancellationToken cancellationToken)
    {
        var info = await client.GetRawContentInfoAsync(question.Digest, cancellationToken);
        if (info is null)
        {
            builder.Remove(question.Digest);
        }
        else if (builder.Add(info.Span) || question.Attempt >= BlobQuestions.LastForLabels)
        {
            return;
        }

        if (store?.HasBlob(question.Digest) == true)
        {
            _questions.AskAgain(question);
        }
    }
}
