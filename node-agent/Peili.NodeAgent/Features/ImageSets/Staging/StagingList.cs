using Google.Protobuf;
using Peili.AgentApi;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>The images of one <see cref="StageRequest"/>, the most important first.</summary>
internal sealed class StagingList
{
    private const int MaxFailures = 8;
    private const int MaxMessageLength = 300;

    private readonly ulong _version;
    private readonly ListedImage[] _positions;

    private StagingList(ulong version, ListedImage[] positions)
    {
        (_version, _positions) = (version, positions);
        Images = [.. positions.Distinct()];
    }

    public static StagingList Empty { get; } = new(0, []);

    /// <summary>Each image once, also if the request names it in several ways.</summary>
    public IReadOnlyList<ListedImage> Images { get; }

    /// <summary>Returns the list of a new request. Images that stay keep their state.</summary>
    /// <exception cref="ArgumentException">The request has too many images.</exception>
    public StagingList Replace(StageRequest request)
    {
        if (request.Images.Count > AgentMethods.MaxStagedImages)
        {
            throw new ArgumentException($"More than {AgentMethods.MaxStagedImages} images cannot be staged.", nameof(request));
        }

        var known = Images.ToDictionary(image => image.Name, StringComparer.Ordinal);
        var names = request.Images.Select(reference => ImageReference.Normalize(reference.Trim()));
        return new(request.Version, [.. names.Select(name => known[name] = known.GetValueOrDefault(name) ?? new ListedImage(name))]);
    }

    /// <summary>Selects the image to evict for a more important one; null if all less important ones are too small.</summary>
    public ListedImage? SelectVictim(ListedImage needy, long missingBytes)
    {
        var later = Images.SkipWhile(image => image != needy).Skip(1).Where(image => image.Lease is not null).ToList();
        return later.Sum(image => image.Bytes) >= missingBytes ? later.LastOrDefault() : null;
    }

    public StagingStatus Report(uint progress = 0)
    {
        var results = Array.ConvertAll(_positions, image => image.Result);
        var failures = results.Index().Where(result => result.Item.Message.Length > 0).Take(MaxFailures);
        return new StagingStatus
        {
            Version = _version,
            SupportsRegistryOnly = true,
            Progress = progress,
            States = ByteString.CopyFrom(Array.ConvertAll(results, result => (byte)result.State)),
            Failures = { failures.Select(result => DescribeFailure(result.Index, result.Item.Message)) },
        };
    }

    private static StagingFailure DescribeFailure(int position, string message) =>
        new() { Position = (uint)position, Message = message[..Math.Min(message.Length, MaxMessageLength)] };
}
