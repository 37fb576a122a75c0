using System.Globalization;
using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Keeps <c>save</c> from replacing an archive that may have the last copy of an image.</summary>
internal static class FormerBackup
{
    /// <summary>Gives the file a name with its date, if it may have one of the lost images. No other file is overwritten.</summary>
    /// <returns>The new name; null if the file may be replaced.</returns>
    public static async Task<string?> SetAsideAsync(string path, IReadOnlyList<LoadedImage> lost, CancellationToken cancellationToken)
    {
        if (lost.Count == 0 || new FileInfo(path) is not { Exists: true, Length: > 0 } file)
        {
            return null;
        }

        if (!await MayHaveAnyAsync(path, lost, cancellationToken))
        {
            return null;
        }

        var date = file.LastWriteTimeUtc.ToString("yyyy-MM-dd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var stem = $"{Path.ChangeExtension(path, extension: null)}.{date}";
        var dated = $"{stem}{file.Extension}";
        for (var number = 2; Path.Exists(dated); number++)
        {
            dated = string.Create(CultureInfo.InvariantCulture, $"{stem}-{number}{file.Extension}");
        }

        File.Move(path, dated, overwrite: false);
        return dated;
    }

    private static async Task<bool> MayHaveAnyAsync(string path, IReadOnlyList<LoadedImage> lost, CancellationToken cancellationToken)
    {
        try
        {
            using var archive = await ImageArchive.OpenAsync(path, cancellationToken);
            return archive.Omissions.Any(omission => omission.IsFault)
                || archive.Images.Any(saved => lost.Any(image => IsBuildOf(saved, image)));
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            // Another user or program may still get an image out of it.
            return true;
        }
    }

    /// <summary>An earlier build with the same name is better than none.</summary>
    private static bool IsBuildOf(ArchiveImage saved, LoadedImage image) =>
        saved.Target.Digest.ToString() == image.Spec.Content?.Digest
        || (saved.Name is not null && saved.Name == ImageReference.ParseOrNull(image.Spec.Image));
}
