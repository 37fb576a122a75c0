using System.Text.Json;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Collects the entries of an archive. A broken entry does not affect the others.</summary>
internal sealed class ArchiveContents
{
    public const string NoImage = "it is no container image";

    public List<ArchiveImage> Images { get; } = [];

    public List<ArchiveOmission> Omissions { get; } = [];

    /// <summary>True if the outermost folder or archive has an index, even if that lists no image.</summary>
    public bool HasLayout { get; init; }

    /// <summary>True if there is no image, not even a broken one.</summary>
    public bool IsEmpty => Images.Count == 0 && !Omissions.Exists(omission => omission.IsFault);

    public void Skip(string subject, string reason) => Omissions.Add(new ArchiveOmission(subject, reason, IsFault: false));

    public void Fail(string subject, string reason) => Omissions.Add(new ArchiveOmission(subject, reason, IsFault: true));

    public void Add(ArchiveContents other)
    {
        Images.AddRange(other.Images);
        Omissions.AddRange(other.Omissions);
    }

    /// <summary>Reads one entry. Returns null, and records why, if it is an artifact or broken.</summary>
    public ArchiveImage? TryRead(string subject, Func<ArchiveImage?> read)
    {
        try
        {
            var image = read();
            if (image is null)
            {
                Skip(subject, NoImage);
            }

            return image;
        }
        catch (Exception failure) when (failure is InvalidDataException or JsonException)
        {
            Fail(subject, failure.Message);
            return null;
        }
    }
}
