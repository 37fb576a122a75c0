using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Containerd.Api;

namespace Peili.Containerd;

/// <summary>
/// Finds and changes the names in containerd's image store. Those whose target is not named by SHA-256 are left out.
/// All methods throw <see cref="RpcException"/> if containerd fails.
/// </summary>
public sealed class ImageRecords(ContainerdClient client)
{
    private readonly Images.ImagesClient _images = new(client.Calls);

    /// <summary>Returns null if there is no such name.</summary>
    public async Task<Image?> FindAsync(string name, CancellationToken cancellationToken)
    {
        var images = await ListAsync($"name==\"{name}\"", cancellationToken);
        return images.SingleOrDefault();
    }

    /// <summary>Lists the names that begin with a prefix.</summary>
    public Task<IReadOnlyList<Image>> ListByPrefixAsync(string prefix, CancellationToken cancellationToken) =>
        ListAsync($"name~=\"^{prefix.Replace(".", "[.]", StringComparison.Ordinal)}\"", cancellationToken);

    /// <summary>Creates a record. If the name exists, it updates some fields of that record.</summary>
    /// <param name="image">The record.</param>
    /// <param name="fields">As for <see cref="UpdateAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public async Task PutAsync(Image image, IEnumerable<string> fields, CancellationToken cancellationToken)
    {
        try
        {
            await _images.CreateAsync(RequestFor(image), client.SlowCall(lease: null, cancellationToken));
        }
        catch (RpcException exists) when (exists.StatusCode == StatusCode.AlreadyExists)
        {
            await UpdateAsync(image, fields, cancellationToken);
        }
    }

    /// <summary>Updates some fields of an existing record.</summary>
    /// <param name="image">The record.</param>
    /// <param name="fields">Any of <c>target</c>, <c>labels</c> and <c>labels.NAME</c>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task UpdateAsync(Image image, IEnumerable<string> fields, CancellationToken cancellationToken)
    {
        var request = RequestFor(image);
        request.UpdateMask = new FieldMask { Paths = { fields } };
        await _images.UpdateAsync(request, client.SlowCall(lease: null, cancellationToken));
    }

    /// <summary>Deletes a name, if it exists.</summary>
    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await _images.DeleteAsync(new DeleteImageRequest { Name = name }, client.SlowCall(lease: null, cancellationToken));
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            // kubelet was quicker.
        }
    }

    internal async Task<IReadOnlyList<Image>> ListAsync(ListImagesRequest request, CallOptions options)
    {
        var response = await _images.ListAsync(request, options);
        var images = new List<Image>(response.Images.Count);
        foreach (var image in response.Images)
        {
            if (Digest.TryParse(image.Target?.Digest, out var digest))
            {
                images.Add(new Image(image.Name, new Descriptor(image.Target!.MediaType, digest, image.Target.Size), image.Labels));
            }
        }

        return images;
    }

    private static WriteImageRequest RequestFor(Image image)
    {
        var target = new Target { MediaType = image.Target.MediaType, Digest = image.Target.Digest.ToString(), Size = image.Target.Size };
        var record = new Api.Image { Name = image.Name, Target = target };
        foreach (var (key, value) in image.Labels)
        {
            record.Labels[key] = value;
        }

        return new WriteImageRequest { Image = record };
    }

    private Task<IReadOnlyList<Image>> ListAsync(string filter, CancellationToken cancellationToken) =>
        ListAsync(new ListImagesRequest { Filters = { filter } }, client.SlowCall(lease: null, cancellationToken));
}
