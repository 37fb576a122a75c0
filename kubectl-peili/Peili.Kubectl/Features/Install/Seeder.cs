using Peili.Delivery;
using Peili.Delivery.Images;
using Peili.Delivery.Pipes;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>Copies the images of a release to the first nodes.</summary>
internal sealed class Seeder(ApiClient client, ReleaseImages release, Steps steps)
{
    private const int MaxFailures = 3;
    private const int Megabyte = 1_000_000;

    private readonly List<PipeTarget> _touched = [];

    /// <summary>The nodes that may have received an image.</summary>
    public IReadOnlyList<PipeTarget> Touched => _touched;

    /// <summary>Copies to the first candidates that work, and returns them.</summary>
    /// <param name="candidates">Nodes of one architecture.</param>
    /// <param name="cancellationToken">Cancels the copies.</param>
    /// <exception cref="DeliveryException">None works.</exception>
    public async Task<IReadOnlyList<PipeTarget>> SeedAsync(IEnumerable<PipeTarget> candidates, CancellationToken cancellationToken)
    {
        var waiting = new Queue<PipeTarget>(candidates);
        var seeded = new List<PipeTarget>();
        var failures = new List<DeliveryException>();
        while (waiting.Count > 0 && seeded.Count < SeedNodes.Wanted && failures.Count < MaxFailures
            && !failures.Exists(one => one.IsPolicy))
        {
            var batch =
                Enumerable.Range(0, Math.Min(SeedNodes.Wanted - seeded.Count, waiting.Count)).Select(_ => waiting.Dequeue()).ToList();
            steps.Progress.Say($"copying the images to {string.Join(" and ", batch.Select(target => target.Node.Name))}");
            var count = CountMegabytes(batch);
            var results = await Task.WhenAll(batch.Select(target => TryCopyAsync(target, count, cancellationToken)));
            failures.AddRange(results.OfType<DeliveryException>());
            seeded.AddRange(batch.Where((_, index) => results[index] is null));
        }

        if (seeded.Count == 0)
        {
            throw failures[0];
        }

        failures.ForEach(failure => steps.Report($"warning: {failure.Message}"));
        return seeded;
    }

    private Action<int> CountMegabytes(List<PipeTarget> batch)
    {
        var blobs = OwnImages.Programs.SelectMany(program => release.Get(program, batch[0].Node.Architecture).Content.Blobs).Distinct();
        var total = blobs.Sum(blob => blob.Size) * batch.Count;
        var sent = 0L;
        return bytes => steps.Progress.Count((int)(Math.Min(Interlocked.Add(ref sent, bytes), total) / Megabyte), (int)(total / Megabyte));
    }

    private async Task<DeliveryException?> TryCopyAsync(PipeTarget target, Action<int> count, CancellationToken cancellationToken)
    {
        try
        {
            await CopyAsync(target, count, cancellationToken);
            return null;
        }
        catch (DeliveryException exception)
        {
            return exception;
        }
    }

    private async Task CopyAsync(PipeTarget target, Action<int> count, CancellationToken cancellationToken)
    {
        await using var pipe = await ContainerdPipe.OpenAsync(client, target, cancellationToken);
        var installed = new InstalledImages(pipe);

        // A node whose containerd does not respond counts as untouched.
        await installed.ListAsync(cancellationToken);
        lock (_touched)
        {
            _touched.Add(target);
        }

        // First the note by which uninstall finds the images, whatever interrupts the copy.
        await client.PatchAsync(CoreKinds.Node, target.Node.Key, OwnImages.NoteSocket(target.Socket), cancellationToken);
        var sent = 0L;
        var importer = new ImageImporter(pipe, Count);
        foreach (var program in OwnImages.Programs)
        {
            var image = release.Get(program, target.Node.Architecture);
            await importer.ImportAsync(release.Names.NameOf(program), image.Content, image.ReadAsync, cancellationToken);
        }

        await installed.UnpinAllButAsync(release.Names, cancellationToken);
        steps.Report($"{target.Node.Name} has the images ({ByteCount.Format(sent)} sent)");

        void Count(int bytes)
        {
            sent += bytes;
            count(bytes);
        }
    }
}
