using System.Globalization;
using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Calls;
using Peili.LocalCluster.Containerd.LeasesApi;
using Peili.Oci;

namespace Peili.LocalCluster.Containerd;

/// <summary>Reads and writes the metadata of a node's containerd as text, one fact a line.</summary>
/// <remarks>
/// The lines are <c>blob DIGEST</c>, <c>snapshot KEY</c>, <c>image NAME MEDIATYPE DIGEST SIZE</c>, <c>lease ID</c>,
/// <c>lease-resource ID TYPE RESOURCE</c>, and <c>KIND-label OWNER KEY VALUE</c> for the labels of blobs, images and leases.
/// </remarks>
public sealed class ContainerdMetadata(NodeContainerd containerd) : IDisposable
{
    private const string Namespace = "k8s.io";
    private const string TemporaryLease = "test-restore";

    private readonly ContainerdClient _client = new(containerd.SocketPath, Namespace);
    private readonly SocketChannel _channel = new(containerd.SocketPath);

    private Leases.LeasesClient LeaseService => new(_channel.Calls);

    /// <summary>Collects the garbage, and returns the lines of all that remains.</summary>
    public async Task<IReadOnlyList<string>> ReadAsync(CancellationToken cancellationToken)
    {
        await _client.CollectGarbageAsync(cancellationToken);
        List<string> lines = [];
        await foreach (var blob in _client.ListContentAsync(cancellationToken))
        {
            lines.Add($"blob {blob.Digest}");
            lines.AddRange(FormatLabels("blob", $"{blob.Digest}", blob.Labels));
        }

        foreach (var image in await _client.ListImagesAsync(cancellationToken))
        {
            lines.Add($"image {image.Name} {image.Target.MediaType} {image.Target.Digest} {image.Target.Size}");
            lines.AddRange(FormatLabels("image", image.Name, image.Labels));
        }

        var leases = await LeaseService.ListAsync(new Empty(), Options(cancellationToken));
        foreach (var lease in leases.Leases)
        {
            var held = await LeaseService.ListResourcesAsync(new Lease { Id = lease.Id }, Options(cancellationToken));
            lines.Add($"lease {lease.Id}");
            lines.AddRange(FormatLabels("lease", lease.Id, lease.Labels));
            lines.AddRange(held.Resources.Select(resource => $"lease-resource {lease.Id} {resource.Type} {resource.Id}"));
        }

        var snapshots = await containerd.RunCtrAsync(["snapshots", "ls"], cancellationToken);
        var rows = snapshots.OutputOrThrow("ctr snapshots ls").Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1);
        lines.AddRange(rows.Select(row => $"snapshot {row.Split(' ')[0]}"));
        return lines;
    }

    /// <summary>Gives an empty containerd this metadata.</summary>
    /// <param name="lines">The metadata.</param>
    /// <param name="fill">Brings the blobs and snapshots to the node, and leaves no image. A lease holds them meanwhile.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public async Task RestoreAsync(IReadOnlyList<string> lines, Func<Task> fill, CancellationToken cancellationToken)
    {
        var facts = lines.Select(line => line.Split(' ')).ToLookup(words => words[0], words => words[1..], StringComparer.Ordinal);
        var blobs = facts["blob"].Select(blob => new Resource { Type = "content", Id = blob[0] });
        var snapshots = facts["snapshot"].Select(snapshot => new Resource { Type = "snapshots/overlayfs", Id = snapshot[0] });
        await CreateLeaseAsync(new Lease { Id = TemporaryLease }, blobs.Concat(snapshots), cancellationToken);
        await fill();

        foreach (var digest in facts["blob"].Select(blob => blob[0]))
        {
            await ReplaceLabelsAsync(Digest.Parse(digest), LabelsOf("blob", digest), cancellationToken);
        }

        foreach (var words in facts["image"])
        {
            var target = new Descriptor(words[1], Digest.Parse(words[2]), long.Parse(words[3], CultureInfo.InvariantCulture));
            var image = new Image(words[0], target, LabelsOf("image", words[0]));
            await new ImageRecords(_client).PutAsync(image, ["target", "labels"], cancellationToken);
        }

        foreach (var id in facts["lease"].Select(lease => lease[0]))
        {
            var held = facts["lease-resource"].Where(words => words[0] == id);
            var resources = held.Select(words => new Resource { Type = words[1], Id = words[2] });
            await CreateLeaseAsync(new Lease { Id = id, Labels = { LabelsOf("lease", id) } }, resources, cancellationToken);
        }

        var removal = await containerd.RunCtrAsync(["leases", "rm", "--sync", TemporaryLease], cancellationToken);
        removal.OutputOrThrow("ctr leases rm");

        Dictionary<string, string> LabelsOf(string kind, string owner) => facts[$"{kind}-label"]
            .Where(words => words[0] == owner)
            .ToDictionary(words => words[1], words => string.Join(' ', words[2..]), StringComparer.Ordinal);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _client.Dispose();
        _channel.Dispose();
    }

    private static IEnumerable<string> FormatLabels(string kind, string owner, IEnumerable<KeyValuePair<string, string>> labels) =>
        labels.Select(label => $"{kind}-label {owner} {label.Key} {label.Value}");

    private static CallOptions Options(CancellationToken cancellationToken) =>
        SocketChannel.Within(TimeSpan.FromSeconds(60), cancellationToken, new Metadata { { "containerd-namespace", Namespace } });

    private async Task CreateLeaseAsync(Lease lease, IEnumerable<Resource> resources, CancellationToken cancellationToken)
    {
        await LeaseService.CreateAsync(lease, Options(cancellationToken));
        foreach (var resource in resources)
        {
            await LeaseService.AddResourceAsync(new AddResourceRequest { Id = lease.Id, Resource = resource }, Options(cancellationToken));
        }
    }

    private async Task ReplaceLabelsAsync(Digest digest, Dictionary<string, string> labels, CancellationToken cancellationToken)
    {
        var blob = await _client.GetContentInfoAsync(digest, cancellationToken)
            ?? throw new InvalidOperationException($"the node lacks the blob {digest}");
        foreach (var key in blob.Labels.Keys)
        {
            // An empty value removes a label.
            labels.TryAdd(key, "");
        }

        if (labels.Count > 0)
        {
            await _client.SetContentLabelsAsync(digest, labels, cancellationToken);
        }
    }
}
