using System.Net;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Sends the blobs of one image that an agent lacks. After a failure, the next call continues at the agent's offset.</summary>
/// <param name="image">The image.</param>
/// <param name="verification">Fails if the image could not be unpacked. It runs beside the transfer.</param>
/// <param name="progress">Shows the bytes.</param>
internal sealed class BlobTransfer(ArchiveImage image, Task verification, Progress progress)
{
    private const int Mebibyte = 1024 * 1024;

    private readonly Dictionary<string, Descriptor> _blobs =
        image.Blobs.ToDictionary(blob => blob.Digest.ToString(), StringComparer.Ordinal);

    /// <summary>The highest offset that an agent has confirmed for each blob.</summary>
    private readonly Dictionary<Digest, long> _confirmed = [];

    /// <summary>Called when an agent has responded.</summary>
    public required Action OnResponse { get; init; }

    /// <summary>Called when an agent has more of the image than ever before.</summary>
    public required Action OnProgress { get; init; }

    /// <summary>The blobs of which anything was sent.</summary>
    public HashSet<Descriptor> Sent { get; } = [];

    /// <summary>The bytes of these blobs, without those that an earlier command has sent.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Returns when the agent has pinned the image. Takes a round for each level: index, manifests, configs and layers.</summary>
    public async Task RunAsync(BlobClient agent, string token, CancellationToken cancellationToken)
    {
        var stored = new HashSet<Descriptor>();
        while (true)
        {
            progress.Say($"finding the layers of {image.Name} that the nodes have");
            var missing = new List<(Descriptor Blob, long Offset)>();
            foreach (var (digest, offset) in await agent.ListMissingAsync(token, cancellationToken))
            {
                if (!_blobs.TryGetValue(digest, out var blob) || !stored.Add(blob) || offset > blob.Size)
                {
                    throw new AgentException($"the agent asks for {digest}, which it has got already, or which the archive lacks");
                }

                Confirm(blob, offset);
                missing.Add((blob, offset));
            }

            OnResponse();
            if (missing.Count == 0)
            {
                return;
            }

            await SendAsync(agent, token, missing, cancellationToken);
        }
    }

    private async Task SendAsync(
        BlobClient agent, string token, List<(Descriptor Blob, long Offset)> missing, CancellationToken cancellationToken)
    {
        progress.Say($"MiB of {image.Name}");
        var total = (int)(missing.Sum(part => part.Blob.Size) / Mebibyte);
        var done = missing.Sum(part => part.Offset);
        foreach (var (blob, offset) in missing)
        {
            // Only between blobs: the agent would keep a transfer that breaks off.
            if (verification.IsFaulted)
            {
                await verification;
            }

            await using var content = image.Source.TryOpen(blob)
                ?? throw new InvalidDataException($"it lacks {blob.Digest}, and no node delivers that blob any more");
            content.Position = offset;
            if (Sent.Add(blob))
            {
                SentBytes += blob.Size - offset;
            }

            try
            {
                await agent.PutAsync(token, blob, content, OnSent, cancellationToken);
            }
            catch (AgentException wrong) when (wrong.StatusCode == HttpStatusCode.UnprocessableEntity && IsDiffId(blob.Digest))
            {
                // Docker's format has no other digest of an uncompressed layer.
                throw new InvalidDataException($"{wrong.Message}, or its config has a wrong diff ID", wrong);
            }

            Confirm(blob, blob.Size);
        }

        void OnSent(int count)
        {
            done += count;
            progress.Count(Math.Min((int)(done / Mebibyte), total), total);
        }
    }

    private bool IsDiffId(Digest digest) => image.Entries.Any(entry => entry.DiffIds.Contains(digest));

    private void Confirm(Descriptor blob, long offset)
    {
        if (offset > _confirmed.GetValueOrDefault(blob.Digest))
        {
            _confirmed[blob.Digest] = offset;
            OnProgress();
        }
    }
}
