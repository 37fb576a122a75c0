using System.Text.Json;

namespace Peili.Kubectl.Archives;

/// <summary>Collects the entries of an archive. A broken entry does not affect the others.</summary>
internal sealed class ArchiveContents
{
    public const string NoImage = "it is no container image";

    public List<ArchiveImage> Images { get; } = [];

    public List<ArchiveOmission> Omissions { get; } = [];

    public void Skip(string subject, string reason) => Omissions.Add(new ArchiveOmission(subject, reason, IsFault: false));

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
            Omissions.Add(new ArchiveOmission(subject, failure.Message, IsFault: true));
            return null;
        }
    }
}
